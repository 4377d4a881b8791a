#!/usr/bin/env python3
"""Node n0 accepts all sends, and copies each message to its peers once."""

from copies import Copies
from helper import FOLLOWS_ADVICE, Error, Node
from machines import commit_offsets as commit, send as append, serve_from_memory

node = Node()
copies = Copies(node, tries=None if FOLLOWS_ADVICE else 1)
state = serve_from_memory(node)
early: dict[tuple[str, int], int] = {}


@node.on
def send(body: dict) -> dict:
    if node.id != "n0":
        raise Error(11, "not the leader")
    reply = append(state, body)
    copies.share({**body, **reply, "type": "copy"})
    return reply


@node.on
def copy(body: dict) -> None:
    key, log = body["key"], state.setdefault("log-" + body["key"], [])
    early[key, body["offset"]] = body["msg"]
    while (key, len(log)) in early:
        log.append(early[key, len(log)])


@node.on
def commit_offsets(body: dict) -> None:
    commit(state, body)
    commits.share({**body, "type": "committed"})


commits = Copies(node, tries=None)
node.handlers["committed"] = lambda body: commit(state, body)
node.run()
