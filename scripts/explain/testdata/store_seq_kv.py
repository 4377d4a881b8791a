#!/usr/bin/env python3
"""The node updates its state with cas, but in seq-kv, whose reads may be stale."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_service

node = Node()
service = "lin-kv" if FOLLOWS_ADVICE else "seq-kv"
serve_from_service(node, service, lambda old, new: node.cas(service, "root", old, new))
node.run()
