#!/usr/bin/env python3
"""The node adds with a read and a write, so concurrent adds overwrite each other."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def add(body: dict) -> None:
    node.refresh()
    old = node.read("seq-kv", "sum", 0)
    if FOLLOWS_ADVICE:
        while not node.cas("seq-kv", "sum", old, old + body["delta"]):
            old = node.read("seq-kv", "sum", 0)
    else:
        node.write("seq-kv", "sum", old + body["delta"])


@node.on
def read(body: dict) -> dict:
    node.refresh()
    return {"value": node.read("seq-kv", "sum", 0)}


node.run()
