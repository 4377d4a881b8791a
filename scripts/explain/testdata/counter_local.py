#!/usr/bin/env python3
"""Each node counts only the adds of its own clients."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
deltas: list[int] = []


@node.on
def add(body: dict) -> None:
    deltas.append(body["delta"])
    if FOLLOWS_ADVICE:
        for peer in node.peers:
            node.send(peer, {"type": "copy", "delta": body["delta"]})


@node.on
def copy(body: dict) -> None:
    deltas.append(body["delta"])


@node.on
def read(body: dict) -> dict:
    return {"value": sum(deltas)}


node.run()
