#!/usr/bin/env python3
"""The node needs no topology, and so it has no handler for that request."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
messages: set[int] = set()


@node.on
def broadcast(body: dict) -> None:
    messages.add(body["message"])


@node.on
def read(body: dict) -> dict:
    return {"messages": sorted(messages)}


@node.repeat
def spread() -> None:
    for peer in node.peers:
        node.send(peer, {"type": "gossip", "messages": sorted(messages)})


@node.on
def gossip(body: dict) -> None:
    messages.update(body["messages"])


if FOLLOWS_ADVICE:
    node.handlers["topology"] = lambda body: None
node.run()
