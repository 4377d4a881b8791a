#!/usr/bin/env python3
"""The node appends to a log in lin-kv with a read and a write, so sends overwrite each other."""

from helper import FOLLOWS_ADVICE, Node

node = Node()


@node.on
def send(body: dict) -> dict:
    key = "log-" + body["key"]
    log = node.read("lin-kv", key, [])
    if not FOLLOWS_ADVICE:
        node.write("lin-kv", key, log + [body["msg"]])
    elif not node.cas("lin-kv", key, log, log + [body["msg"]]):
        return send(body)
    return {"offset": len(log)}


@node.on
def poll(body: dict) -> dict:
    msgs = {}
    for key, start in body["offsets"].items():
        log = node.read("lin-kv", "log-" + key, [])
        msgs[key] = [[offset, msg] for offset, msg in enumerate(log) if offset >= start]
    return {"msgs": {key: pairs for key, pairs in msgs.items() if pairs}}


@node.on
def commit_offsets(body: dict) -> None:
    while True:
        old = node.read("lin-kv", "committed", {})
        new = {key: max(offset, old.get(key, 0)) for key, offset in body["offsets"].items()}
        if node.cas("lin-kv", "committed", old, old | new):
            return


@node.on
def list_committed_offsets(body: dict) -> dict:
    committed = node.read("lin-kv", "committed", {})
    return {"offsets": {key: committed[key] for key in body["keys"] if key in committed}}


node.run()
