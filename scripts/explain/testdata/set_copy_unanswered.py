#!/usr/bin/env python3
"""The node waits for its peers, whose handler stores the element and does not reply."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
elements: set[int] = set()


@node.on
def add(body: dict) -> None:
    elements.add(body["element"])
    for peer in node.peers:
        request = {"type": "copy", "element": body["element"]}
        if FOLLOWS_ADVICE:
            node.spawn(node.call, peer, request)
        else:
            node.call(peer, request)


@node.on
def read(body: dict) -> dict:
    return {"value": sorted(elements)}


@node.on
def copy(body: dict) -> None:
    elements.add(body["element"])


def handle(message: dict) -> None:
    if message["body"]["type"] == "copy":
        del message["body"]["msg_id"]  # a message without it gets no reply
    Node.handle(node, message)


node.handle = handle
node.run()
