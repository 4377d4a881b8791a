#!/usr/bin/env python3
"""The node keeps its state in memory, so a kill destroys it."""

from disk import persist
from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_memory

node = Node()
state = serve_from_memory(node)
if FOLLOWS_ADVICE:
    persist(node, state)
node.run()
