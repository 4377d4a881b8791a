#!/usr/bin/env python3
"""The node stores each message, and never forwards it."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
messages: set[int] = set()
neighbors: list[str] = []


@node.on
def topology(body: dict) -> None:
    neighbors.extend(body["topology"][node.id])


@node.on
def broadcast(body: dict) -> None:
    if FOLLOWS_ADVICE and body["message"] not in messages:
        for peer in neighbors:
            node.send(peer, {"type": "broadcast", "message": body["message"]})
    messages.add(body["message"])


@node.on
def read(body: dict) -> dict:
    return {"messages": sorted(messages)}


node.run()
