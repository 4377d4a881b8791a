#!/usr/bin/env python3
"""The node updates its counter with cas, but creates it with a write."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def add(body: dict) -> None:
    while True:
        old = node.read("lin-kv", "sum", None)
        if old is None and not FOLLOWS_ADVICE:
            return node.write("lin-kv", "sum", body["delta"])
        if node.cas("lin-kv", "sum", old or 0, (old or 0) + body["delta"]):
            return


@node.on
def read(body: dict) -> dict:
    return {"value": node.read("lin-kv", "sum", 0)}


node.run()
