#!/usr/bin/env python3
"""The node stores its state in lww-kv with a write. A cas alone would leave stale reads."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_service

node = Node()
service = "lin-kv" if FOLLOWS_ADVICE else "lww-kv"


def store(old: dict, new: dict) -> bool:
    if FOLLOWS_ADVICE:
        return node.cas(service, "root", old, new)
    node.write(service, "root", new)
    return True


serve_from_service(node, service, store)
node.run()
