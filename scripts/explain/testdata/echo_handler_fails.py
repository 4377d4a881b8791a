#!/usr/bin/env python3
"""The handler's thread ends with an exception, and the node keeps running."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def echo(body: dict) -> dict:
    return {"echo": body["echo" if FOLLOWS_ADVICE else "text"]}


node.run()
