#!/usr/bin/env python3
"""The handler returns without a reply."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


def handle(message: dict) -> None:
    if message["body"]["type"] == "init" or FOLLOWS_ADVICE:
        Node.handle(node, message)


@node.on
def echo(body: dict) -> dict:
    return {"echo": body["echo"]}


node.handle = handle
node.run()
