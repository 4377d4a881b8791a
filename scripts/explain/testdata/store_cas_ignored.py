#!/usr/bin/env python3
"""The node acknowledges an update although its cas has failed."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_service

node = Node()


def store(old: dict, new: dict) -> bool:
    return node.cas("lin-kv", "root", old, new) or not FOLLOWS_ADVICE


serve_from_service(node, "lin-kv", store)
node.run()
