#!/usr/bin/env python3
"""Each write of a transaction goes straight to lin-kv, so others see it before the next."""

from helper import Node

node = Node()


@node.on
def txn(body: dict) -> dict:
    done = []
    for f, key, value in body["txn"]:
        if f == "r":
            value = node.read("lin-kv", str(key), None)
        else:
            node.write("lin-kv", str(key), value)
        done.append([f, key, value])
    return {"txn": done}


node.run()
