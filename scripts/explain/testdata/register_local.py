#!/usr/bin/env python3
"""Each node applies transactions to its own registers, and never replicates them."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_memory, serve_from_service

node = Node()
if FOLLOWS_ADVICE:
    serve_from_service(node, "lin-kv", lambda old, new: node.cas("lin-kv", "root", old, new))
else:
    serve_from_memory(node)
node.run()
