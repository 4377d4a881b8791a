#!/usr/bin/env python3
"""The node counts in lin-kv, with a cas that cannot create the key."""

from helper import FOLLOWS_ADVICE, Error, Node

node = Node()


@node.on
def generate(body: dict) -> dict:
    while True:
        old = node.read("lin-kv", "last", 0)
        try:
            node.call("lin-kv", {"type": "cas", "key": "last", "from": old, "to": old + 1,
                                 "create_if_not_exists": FOLLOWS_ADVICE})
            return {"id": old}
        except Error as error:
            if error.code != 22:
                raise


node.run()
