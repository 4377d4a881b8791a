#!/usr/bin/env python3
"""The logs are in lin-kv, but the committed offsets in seq-kv, whose reads may be stale."""

from helper import FOLLOWS_ADVICE, Node
from machines import serve_from_service

node = Node()
service = "lin-kv" if FOLLOWS_ADVICE else "seq-kv"
serve_from_service(node, "lin-kv", lambda old, new: node.cas("lin-kv", "root", old, new))


@node.on
def commit_offsets(body: dict) -> None:
    for key, offset in body["offsets"].items():
        while True:
            old = node.read(service, "commit-" + key, 0)
            if node.cas(service, "commit-" + key, old, max(old, offset)):
                break


@node.on
def list_committed_offsets(body: dict) -> dict:
    stored = {key: node.read(service, "commit-" + key, None) for key in body["keys"]}
    return {"offsets": {key: offset for key, offset in stored.items() if offset is not None}}


node.run()
