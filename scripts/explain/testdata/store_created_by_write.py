#!/usr/bin/env python3
"""The node updates its state with cas, but creates it with a write."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_service

node = Node()


def store(old: dict, new: dict) -> bool:
    if old or FOLLOWS_ADVICE:
        return node.cas("lin-kv", "root", old, new)
    node.write("lin-kv", "root", new)
    return True


serve_from_service(node, "lin-kv", store)
node.run()
