#!/usr/bin/env python3
"""The node has no handler for cas, and replies to it with error 10."""

from helper import FOLLOWS_ADVICE, Error, Node

node = Node()
values: dict[int, int] = {}


@node.on
def read(body: dict) -> dict:
    if body["key"] not in values:
        raise Error(20, "no such key")
    return {"value": values[body["key"]]}


@node.on
def write(body: dict) -> None:
    values[body["key"]] = body["value"]


def cas(body: dict) -> None:
    if read(body)["value"] != body["from"]:
        raise Error(22, "another value")
    values[body["key"]] = body["to"]


if FOLLOWS_ADVICE:
    node.on(cas)
node.run()
