#!/usr/bin/env python3
"""The node sends gossip, but its handler has another name, so its peers reply with error 10."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
messages: set[int] = set()
neighbors: list[str] = []


@node.on
def topology(body: dict) -> None:
    neighbors.extend(body["topology"][node.id])


@node.on
def broadcast(body: dict) -> None:
    messages.add(body["message"])


@node.on
def read(body: dict) -> dict:
    return {"messages": sorted(messages)}


@node.repeat
def spread() -> None:
    for peer in neighbors:
        gossip = {"type": "gossip", "messages": sorted(messages), "msg_id": next(node.msg_ids)}
        node.send(peer, gossip)


@node.on
def replicate(body: dict) -> None:
    messages.update(body["messages"])


if FOLLOWS_ADVICE:
    node.handlers["gossip"] = replicate
node.run()
