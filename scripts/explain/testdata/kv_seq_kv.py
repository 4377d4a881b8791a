#!/usr/bin/env python3
"""The node keeps its registers in seq-kv, which is not linearizable."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


def proxy(body: dict) -> dict:
    return node.call("lin-kv" if FOLLOWS_ADVICE else "seq-kv", body)


node.handlers.update(read=proxy, write=proxy, cas=proxy)
node.run()
