#!/usr/bin/env python3
"""Node n0 has the logs, but each node keeps the committed offsets to itself."""

from helper import FOLLOWS_ADVICE, Node
from machines import commit_offsets as commit, serve_from_memory

node = Node()
state = serve_from_memory(node)
serve_locally = dict(node.handlers)


def serve_at_n0(body: dict) -> dict | None:
    return serve_locally[body["type"]](body) if node.id == "n0" else node.call("n0", body)


@node.on
def commit_offsets(body: dict) -> None:
    commit(state, body)
    if FOLLOWS_ADVICE:
        for peer in node.peers:
            node.call(peer, {**body, "type": "committed"})


node.handlers.update(send=serve_at_n0, poll=serve_at_n0, committed=serve_locally["commit_offsets"])
node.run()
