#!/usr/bin/env python3
"""The node counts in lin-kv, and fails the request if its cas loses a race."""

from helper import FOLLOWS_ADVICE, Error, Node

node = Node()


@node.on
def generate(body: dict) -> dict:
    while True:
        old = node.read("lin-kv", "last", 0)
        if node.cas("lin-kv", "last", old, old + 1):
            return {"id": old}
        if not FOLLOWS_ADVICE:
            raise Error(22, "the counter has changed")


node.run()
