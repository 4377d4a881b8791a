#!/usr/bin/env python3
"""The node gives up after three attempts, which fall into the same partition."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
elements: set[int] = set()


@node.on
def add(body: dict) -> None:
    elements.add(body["element"])
    for peer in node.peers:
        node.spawn(deliver, peer, body["element"])


@node.on
def read(body: dict) -> dict:
    return {"value": sorted(elements)}


def deliver(peer: str, element: int) -> None:
    request = {"type": "copy", "element": element}
    if FOLLOWS_ADVICE:
        node.retry(peer, request)
    else:
        for _ in range(3):
            node.send(peer, request)


@node.on
def copy(body: dict) -> None:
    elements.add(body["element"])


node.run()
