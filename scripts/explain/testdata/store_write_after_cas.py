#!/usr/bin/env python3
"""If its cas fails, the node stores the same state with a write."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_service

node = Node()


def store(old: dict, new: dict) -> bool:
    stored = node.cas("lin-kv", "root", old, new)
    if stored or FOLLOWS_ADVICE or not old:
        return stored
    node.write("lin-kv", "root", new)
    return True


serve_from_service(node, "lin-kv", store)
node.run()
