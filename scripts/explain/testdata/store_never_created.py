#!/usr/bin/env python3
"""The node ignores every error of its cas, which cannot create the key."""

from helper import FOLLOWS_ADVICE, Error, Node
from machines import serve_from_service

node = Node()


def store(old: dict, new: dict) -> bool:
    try:
        node.call("lin-kv", {"type": "cas", "key": "root", "from": old, "to": new,
                             "create_if_not_exists": FOLLOWS_ADVICE})
    except Error as error:
        return not (FOLLOWS_ADVICE and error.code == 22)
    return True


serve_from_service(node, "lin-kv", store)
node.run()
