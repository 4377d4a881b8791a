#!/usr/bin/env python3
"""A correct node, which passes each request on to lin-kv."""

from helper import Node

node = Node()


def relay(body: dict) -> dict:
    return node.call("lin-kv", body)


node.handlers.update(read=relay, write=relay, cas=relay)
node.run()
