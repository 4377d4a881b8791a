#!/usr/bin/env python3
"""The node passes on each copy, also of an element that it has already."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
elements: set[int] = set()


@node.on
def add(body: dict) -> None:
    elements.add(body["element"])
    node.send(node.peers[0], {"type": "copy", "element": body["element"]})


@node.on
def read(body: dict) -> dict:
    return {"value": sorted(elements)}


@node.on
def copy(body: dict) -> None:
    if not FOLLOWS_ADVICE or body["element"] not in elements:
        node.send(node.peers[0], body)
    elements.add(body["element"])


node.run()
