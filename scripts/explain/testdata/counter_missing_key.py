#!/usr/bin/env python3
"""The node does not take a missing key for 0, and passes error 20 on to its clients."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


def current() -> int:
    node.refresh()
    if FOLLOWS_ADVICE:
        return node.read("seq-kv", "sum", 0)
    return node.call("seq-kv", {"type": "read", "key": "sum"})["value"]


@node.on
def add(body: dict) -> None:
    while True:
        old = current()
        if node.cas("seq-kv", "sum", old, old + body["delta"]):
            return


@node.on
def read(body: dict) -> dict:
    return {"value": current()}


node.run()
