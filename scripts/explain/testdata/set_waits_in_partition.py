#!/usr/bin/env python3
"""The node waits for its peers in a partition that outlasts the client's timeout."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
elements: set[int] = set()


@node.on
def add(body: dict) -> None:
    elements.add(body["element"])
    for peer in node.peers:
        request = {"type": "copy", "element": body["element"]}
        if FOLLOWS_ADVICE:
            node.spawn(node.retry, peer, request)
        else:
            node.call(peer, request)


@node.on
def read(body: dict) -> dict:
    return {"value": sorted(elements)}


@node.on
def copy(body: dict) -> None:
    elements.add(body["element"])


node.run()
