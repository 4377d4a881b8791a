#!/usr/bin/env python3
"""Each node writes the sum of its own adds to the same key."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
count = 0


@node.on
def add(body: dict) -> None:
    global count
    count += body["delta"]
    node.write("lin-kv", node.id if FOLLOWS_ADVICE else "sum", count)


@node.on
def read(body: dict) -> dict:
    keys = [node.id, *node.peers] if FOLLOWS_ADVICE else ["sum"]
    return {"value": sum(node.read("lin-kv", key, 0) for key in keys)}


node.run()
