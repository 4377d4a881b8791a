#!/usr/bin/env python3
"""Node n0 accepts all appends, and gives up after it has sent one to its peers twice."""

from copies import Copies
from helper import FOLLOWS_ADVICE, Error, Node
from machines import txn as execute

node = Node()
copies = Copies(node, tries=None if FOLLOWS_ADVICE else 2)
lists: dict[str, list[int]] = {}
early: dict[str, int] = {}  # by "key/position"


@node.on
def copy(body: dict) -> None:
    for place, key, value in body["appends"]:
        early[place] = value
        values = lists.setdefault(str(key), [])
        while f"{key}/{len(values)}" in early:
            values.append(early[f"{key}/{len(values)}"])


@node.on
def txn(body: dict) -> dict:
    appends = [(key, value) for f, key, value in body["txn"] if f == "append"]
    if appends and node.id != "n0":
        raise Error(11, "not the leader")
    reply = execute(lists, body)
    placed = [[f"{key}/{lists[str(key)].index(value)}", key, value] for key, value in appends]
    if placed:
        copies.share({"type": "copy", "appends": placed})
    return reply


node.run()
