#!/usr/bin/env python3
"""The node copies each text to a peer, which has no handler for that."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def echo(body: dict) -> dict:
    node.call(node.peers[0], {"type": "copy", "text": body["echo"]})
    return {"echo": body["echo"]}


def copy(body: dict) -> None:
    pass


if FOLLOWS_ADVICE:
    node.on(copy)
node.run()
