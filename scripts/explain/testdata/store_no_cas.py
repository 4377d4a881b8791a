#!/usr/bin/env python3
"""The node stores its state in lin-kv with a write, so updates overwrite each other."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_service

node = Node()


def store(old: dict, new: dict) -> bool:
    if FOLLOWS_ADVICE:
        return node.cas("lin-kv", "root", old, new)
    node.write("lin-kv", "root", new)
    return True


serve_from_service(node, "lin-kv", store)
node.run()
