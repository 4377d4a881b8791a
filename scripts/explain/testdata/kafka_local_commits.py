#!/usr/bin/env python3
"""The logs are in lin-kv, but each node keeps the committed offsets to itself."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
committed: dict[str, int] = {}


@node.on
def send(body: dict) -> dict:
    while True:
        log = node.read("lin-kv", "log-" + body["key"], [])
        if node.cas("lin-kv", "log-" + body["key"], log, log + [body["msg"]]):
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
    for key, offset in body["offsets"].items():
        committed[key] = max(offset, committed.get(key, 0))
        while FOLLOWS_ADVICE:
            old = node.read("lin-kv", "commit-" + key, 0)
            if node.cas("lin-kv", "commit-" + key, old, max(old, offset)):
                break


@node.on
def list_committed_offsets(body: dict) -> dict:
    if FOLLOWS_ADVICE:
        stored = {key: node.read("lin-kv", "commit-" + key, None) for key in body["keys"]}
        return {"offsets": {key: offset for key, offset in stored.items() if offset is not None}}
    return {"offsets": {key: committed[key] for key in body["keys"] if key in committed}}


node.run()
