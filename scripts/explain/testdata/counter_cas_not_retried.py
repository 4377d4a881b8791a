#!/usr/bin/env python3
"""The node acknowledges an add although its cas has failed."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def add(body: dict) -> None:
    old = node.read("seq-kv", "sum", 0)
    while not node.cas("seq-kv", "sum", old, old + body["delta"]) and FOLLOWS_ADVICE:
        old = node.read("seq-kv", "sum", 0)


@node.on
def read(body: dict) -> dict:
    node.refresh()
    return {"value": node.read("seq-kv", "sum", 0)}


node.run()
