#!/usr/bin/env python3
"""A cas stores its new value without comparing the old one with "from"."""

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


@node.on
def cas(body: dict) -> None:
    if body["key"] not in values:
        raise Error(20, "no such key")
    if FOLLOWS_ADVICE and values[body["key"]] != body["from"]:
        raise Error(22, "another value")
    values[body["key"]] = body["to"]


node.run()
