#!/usr/bin/env python3
"""The node replaces its set by that of a peer, instead of taking the union."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
elements: set[int] = set()


@node.on
def add(body: dict) -> None:
    elements.add(body["element"])
    for peer in node.peers:
        node.send(peer, {"type": "replicate", "value": sorted(elements)})


@node.on
def read(body: dict) -> dict:
    return {"value": sorted(elements)}


@node.on
def replicate(body: dict) -> None:
    if not FOLLOWS_ADVICE:
        elements.clear()
    elements.update(body["value"])


node.run()
