#!/usr/bin/env python3
"""The node passes reads and writes to lin-kv, and turns a cas into a write."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


def proxy(body: dict) -> dict:
    return node.call("lin-kv", body)


@node.on
def cas(body: dict) -> None:
    proxy(body if FOLLOWS_ADVICE else {"type": "write", "key": body["key"], "value": body["to"]})


node.handlers.update(read=proxy, write=proxy)
node.run()
