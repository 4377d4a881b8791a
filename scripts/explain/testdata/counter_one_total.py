#!/usr/bin/env python3
"""The nodes merge a single total by its maximum, which loses concurrent adds."""

from collections import Counter

from helper import FOLLOWS_ADVICE, Node

node = Node()
counts: Counter[str] = Counter()


@node.on
def add(body: dict) -> None:
    counts[node.id if FOLLOWS_ADVICE else "total"] += body["delta"]


@node.on
def read(body: dict) -> dict:
    return {"value": sum(counts.values())}


@node.repeat
def spread() -> None:
    for peer in node.peers:
        node.send(peer, {"type": "replicate", "counts": counts})


@node.on
def replicate(body: dict) -> None:
    for name, count in body["counts"].items():
        counts[name] = max(counts[name], count)


node.run()
