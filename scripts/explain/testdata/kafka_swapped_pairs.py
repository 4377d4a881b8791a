#!/usr/bin/env python3
"""A poll returns each pair as [message, offset]."""

from helper import FOLLOWS_ADVICE, Node
from machines import poll as read_logs, serve_from_memory

node = Node()
state = serve_from_memory(node)


@node.on
def poll(body: dict) -> dict:
    msgs = read_logs(state, body)["msgs"]
    order = 1 if FOLLOWS_ADVICE else -1
    return {"msgs": {key: [pair[::order] for pair in pairs] for key, pairs in msgs.items()}}


node.run()
