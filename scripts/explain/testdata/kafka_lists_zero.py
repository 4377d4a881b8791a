#!/usr/bin/env python3
"""The node lists offset 0 for a key without a commit, as a map in Go gives it."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_memory

node = Node()
state = serve_from_memory(node)


@node.on
def list_committed_offsets(body: dict) -> dict:
    keys = [key for key in body["keys"] if "commit-" + key in state or not FOLLOWS_ADVICE]
    return {"offsets": {key: state.get("commit-" + key, 0) for key in keys}}


node.run()
