#!/usr/bin/env python3
"""The node keeps its counter in memory, so a kill destroys it."""

from disk import persist
from helper import FOLLOWS_ADVICE, Node

node = Node()
state = {"sum": 0}


@node.on
def add(body: dict) -> None:
    state["sum"] += body["delta"]


@node.on
def read(body: dict) -> dict:
    return {"value": state["sum"]}


if FOLLOWS_ADVICE:
    persist(node, state)
node.run()
