#!/usr/bin/env python3
"""The node forwards each new message once, so a partition loses it for good."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
messages: set[int] = set()
neighbors: list[str] = []


def learn(message: int) -> None:
    if message in messages:
        return
    messages.add(message)
    for peer in neighbors:
        if FOLLOWS_ADVICE:
            node.spawn(node.retry, peer, {"type": "gossip", "message": message})
        else:
            node.send(peer, {"type": "gossip", "message": message})


@node.on
def topology(body: dict) -> None:
    neighbors.extend(body["topology"][node.id])


@node.on
def broadcast(body: dict) -> None:
    learn(body["message"])


@node.on
def gossip(body: dict) -> None:
    learn(body["message"])


@node.on
def read(body: dict) -> dict:
    return {"messages": sorted(messages)}


node.run()
