#!/usr/bin/env python3
"""The node copies the list of its peers before init has filled it, so it sends nothing."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
elements: set[int] = set()
peers = list(node.peers)


@node.on
def add(body: dict) -> None:
    elements.add(body["element"])


@node.on
def read(body: dict) -> dict:
    return {"value": sorted(elements)}


@node.repeat
def spread() -> None:
    for peer in node.peers if FOLLOWS_ADVICE else peers:
        node.send(peer, {"type": "replicate", "value": sorted(elements)})


@node.on
def replicate(body: dict) -> None:
    elements.update(body["value"])


node.run()
