#!/usr/bin/env python3
"""The node waits without a timeout for a peer, so a partition makes it wait forever."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def echo(body: dict) -> dict:
    request = {"type": "copy", "text": body["echo"]}
    for peer in node.peers:
        if FOLLOWS_ADVICE:
            node.retry(peer, request)
        else:
            node.call(peer, request)
    return {"echo": body["echo"]}


@node.on
def copy(body: dict) -> None:
    pass


node.run()
