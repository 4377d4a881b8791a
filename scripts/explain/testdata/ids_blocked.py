#!/usr/bin/env python3
"""A handler waits for a service on the thread that reads stdin."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def generate(body: dict) -> dict:
    return {"id": node.call("lin-tso", {"type": "ts"})["ts"]}


node.run(threads=FOLLOWS_ADVICE)
