#!/usr/bin/env python3
"""The node adds a peer's total each time that it arrives, instead of keeping the maximum."""

from collections import Counter

from helper import FOLLOWS_ADVICE, Node

node = Node()
totals: Counter[str] = Counter()


@node.on
def add(body: dict) -> None:
    totals[node.id] += body["delta"]


@node.on
def read(body: dict) -> dict:
    return {"value": sum(totals.values())}


@node.repeat
def spread() -> None:
    for peer in node.peers:
        node.send(peer, {"type": "replicate", "node": node.id, "total": totals[node.id]})


@node.on
def replicate(body: dict) -> None:
    if FOLLOWS_ADVICE:
        totals[body["node"]] = max(totals[body["node"]], body["total"])
    else:
        totals[body["node"]] += body["total"]


node.run()
