#!/usr/bin/env python3
"""The node forwards each request to its peer, which applies it and does not reply."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


def relay(body: dict) -> dict:
    return node.call(node.peers[0], {"type": "apply", "request": body})


@node.on
def apply(body: dict) -> dict:
    return node.call("lin-kv", body["request"])


def handle(message: dict) -> None:
    if message["src"] in node.peers and not FOLLOWS_ADVICE:
        del message["body"]["msg_id"]  # a message without it gets no reply
    Node.handle(node, message)


node.handlers.update(read=relay, write=relay, cas=relay)
node.handle = handle
node.run()
