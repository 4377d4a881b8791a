#!/usr/bin/env python3
"""The node adds with a correct cas loop, but a plain read of seq-kv may be stale."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def add(body: dict) -> None:
    while True:
        old = node.read("seq-kv", "sum", 0)
        if node.cas("seq-kv", "sum", old, old + body["delta"]):
            return


@node.on
def read(body: dict) -> dict:
    if FOLLOWS_ADVICE:
        node.refresh()
    return {"value": node.read("seq-kv", "sum", 0)}


node.run()
