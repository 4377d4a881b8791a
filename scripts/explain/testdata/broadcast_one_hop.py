#!/usr/bin/env python3
"""The node forwards the messages of its clients, but not those of its neighbors."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
messages: set[int] = set()
neighbors: list[str] = []
own: set[int] = set()


@node.on
def topology(body: dict) -> None:
    neighbors.extend(body["topology"][node.id])


@node.on
def broadcast(body: dict) -> None:
    own.add(body["message"])
    messages.add(body["message"])


@node.on
def read(body: dict) -> dict:
    return {"messages": sorted(messages)}


@node.repeat
def spread() -> None:
    for peer in neighbors:
        node.send(peer, {"type": "gossip", "messages": sorted(own)})


@node.on
def gossip(body: dict) -> None:
    if FOLLOWS_ADVICE and not messages.issuperset(body["messages"]):
        for peer in neighbors:
            node.send(peer, body)
    messages.update(body["messages"])


node.run()
