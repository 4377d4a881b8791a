#!/usr/bin/env python3
"""The node ignores that its cas in seq-kv has failed. A retry alone would leave stale reads."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_service

node = Node()
service = "lin-kv" if FOLLOWS_ADVICE else "seq-kv"


def store(old: dict, new: dict) -> bool:
    return node.cas(service, "root", old, new) or not FOLLOWS_ADVICE


serve_from_service(node, service, store)
node.run()
