#!/usr/bin/env python3
"""The node looks keys up as numbers, which JSON has turned into strings. It also prints a harmless
exception for each transaction that it aborts.
"""

import traceback

from helper import Error, Node

node = Node()


@node.on
def txn(body: dict) -> dict:
    old = node.read("lin-kv", "db", {})
    assert isinstance(old, dict)
    lists, done = dict(old), []
    for function, key, value in body["txn"]:
        if function == "append":
            lists[key] = lists.get(key, []) + [value]
        done.append([function, key, lists.get(key) if function == "r" else value])
    try:
        if not node.cas("lin-kv", "db", old, {str(key): value for key, value in lists.items()}):
            raise RuntimeError("another transaction came first")
    except RuntimeError as error:
        traceback.print_exc()
        raise Error(30, str(error)) from error
    return {"txn": done}


node.run()
