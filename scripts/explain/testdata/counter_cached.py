#!/usr/bin/env python3
"""The node answers a read with the sum after its own last add."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
cached = 0


@node.on
def add(body: dict) -> None:
    global cached
    while True:
        old = node.read("seq-kv", "sum", 0)
        if node.cas("seq-kv", "sum", old, old + body["delta"]):
            cached = max(cached, old + body["delta"])
            return


@node.on
def read(body: dict) -> dict:
    if FOLLOWS_ADVICE:
        node.refresh()
        return {"value": node.read("seq-kv", "sum", 0)}
    return {"value": cached}


node.run()
