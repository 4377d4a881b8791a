#!/usr/bin/env python3
"""A peer stores the text in seq-kv, and the node fails if a stale read lacks the key."""

from helper import FOLLOWS_ADVICE, Error, Node

node = Node()


@node.on
def echo(body: dict) -> dict:
    key = f"{node.id}-{next(node.msg_ids)}"
    node.call(node.peers[0], {"type": "store", "key": key, "text": body["echo"]})
    while True:
        try:
            return {"echo": node.call("seq-kv", {"type": "read", "key": key})["value"]}
        except Error:
            if not FOLLOWS_ADVICE:
                raise


@node.on
def store(body: dict) -> None:
    node.write("seq-kv", body["key"], body["text"])


node.run()
