#!/usr/bin/env python3
"""The node's loop over the cluster stops one short, so no node sends to the last one."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
elements: set[int] = set()


@node.on
def add(body: dict) -> None:
    elements.add(body["element"])
    names = sorted([node.id, *node.peers])
    for name in names if FOLLOWS_ADVICE else names[:-1]:
        if name != node.id:
            node.send(name, {"type": "copy", "element": body["element"]})


@node.on
def read(body: dict) -> dict:
    return {"value": sorted(elements)}


@node.on
def copy(body: dict) -> None:
    elements.add(body["element"])


node.run()
