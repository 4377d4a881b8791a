#!/usr/bin/env python3
"""The node waits for a peer, whose reply has no in_reply_to."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def echo(body: dict) -> dict:
    node.call(node.peers[0], {"type": "copy", "text": body["echo"]})
    return {"echo": body["echo"]}


def handle(message: dict) -> None:
    body = message["body"]
    if body["type"] == "copy":
        link = {"in_reply_to": body["msg_id"]} if FOLLOWS_ADVICE else {}
        with node.lock:
            node.send(message["src"], {"type": "copy_ok", **link})
    else:
        Node.handle(node, message)


node.handle = handle
node.run()
