#!/usr/bin/env python3
"""Each node keeps its own count in lww-kv, whose reads may always be stale."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
service = "lin-kv" if FOLLOWS_ADVICE else "lww-kv"
count = 0


@node.on
def add(body: dict) -> None:
    global count
    count += body["delta"]
    node.write(service, node.id, count)


@node.on
def read(body: dict) -> dict:
    return {"value": sum(node.read(service, name, 0) for name in [node.id, *node.peers])}


node.run()
