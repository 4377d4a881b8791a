#!/usr/bin/env python3
"""The node confirms a read with a cas that changes nothing, and so may be stale too."""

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
    while True:
        value = node.read("seq-kv", "sum", 0)
        if node.cas("seq-kv", "sum", value, value):
            return {"value": value}


node.run()
