#!/usr/bin/env python3
"""The node orders writes by their timestamps, but sends them to its peers only once."""

import time

from copies import Copies
from helper import FOLLOWS_ADVICE, Node
from machines import txn as execute

node = Node()
copies = Copies(node, tries=None if FOLLOWS_ADVICE else 1)
values: dict[str, int] = {}
stamps: dict[int, list] = {}


@node.on
def copy(body: dict) -> None:
    for key, value in body["writes"]:
        if body["stamp"] >= stamps.get(key, []):
            values[str(key)], stamps[key] = value, body["stamp"]


@node.on
def txn(body: dict) -> dict:
    reply = execute(dict(values), body)
    writes = [[key, value] for f, key, value in body["txn"] if f == "w"]
    update = {"type": "copy", "writes": writes, "stamp": [time.time(), node.id]}
    copy(update)
    copies.share(update)
    return reply


node.run()
