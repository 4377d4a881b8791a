#!/usr/bin/env python3
"""The node adds a peer's total each time. A maximum alone would discard decrements."""

from collections import Counter

from helper import FOLLOWS_ADVICE, Node

node = Node()
counts: Counter[str] = Counter()


@node.on
def add(body: dict) -> None:
    if FOLLOWS_ADVICE and body["delta"] < 0:
        counts["-" + node.id] -= body["delta"]
    else:
        counts[node.id] += body["delta"]


@node.on
def read(body: dict) -> dict:
    return {"value": sum(-count if name[0] == "-" else count for name, count in counts.items())}


@node.repeat
def spread() -> None:
    own = {name: count for name, count in counts.items() if name.endswith(node.id)}
    for peer in node.peers:
        node.send(peer, {"type": "replicate", "counts": own})


@node.on
def replicate(body: dict) -> None:
    for name, count in body["counts"].items():
        counts[name] = max(counts[name], count) if FOLLOWS_ADVICE else counts[name] + count


node.run()
