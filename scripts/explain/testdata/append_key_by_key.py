#!/usr/bin/env python3
"""Each append is a read and a write of its own key. A cas mends only the lost appends."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def txn(body: dict) -> dict:
    done = []
    for f, key, value in body["txn"]:
        old = node.read("lin-kv", str(key), [])
        if f == "append" and not FOLLOWS_ADVICE:
            node.write("lin-kv", str(key), old + [value])
        while f == "append" and FOLLOWS_ADVICE:
            if node.cas("lin-kv", str(key), old, old + [value]):
                break
            old = node.read("lin-kv", str(key), [])
        done.append([f, key, value if f == "append" else old or None])
    return {"txn": done}


node.run()
