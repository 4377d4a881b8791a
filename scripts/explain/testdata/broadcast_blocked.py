#!/usr/bin/env python3
"""A handler waits for a peer on the thread that reads stdin, so the reply is never read."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
messages: set[int] = set()
neighbors: list[str] = []


def learn(message: int) -> None:
    if message in messages:
        return
    messages.add(message)
    for peer in neighbors:
        node.call(peer, {"type": "gossip", "message": message})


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


node.run(threads=FOLLOWS_ADVICE)
