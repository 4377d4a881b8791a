#!/usr/bin/env python3
"""A poll starts after the requested offset instead of at it."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
logs: dict[str, list[int]] = {}
committed: dict[str, int] = {}


@node.on
def send(body: dict) -> dict:
    log = logs.setdefault(body["key"], [])
    log.append(body["msg"])
    return {"offset": len(log) - 1}


@node.on
def poll(body: dict) -> dict:
    msgs = {}
    for key, start in body["offsets"].items():
        log = logs.get(key, [])
        first = start if FOLLOWS_ADVICE else start + 1
        msgs[key] = [[offset, msg] for offset, msg in enumerate(log) if offset >= first]
    return {"msgs": {key: pairs for key, pairs in msgs.items() if pairs}}


@node.on
def commit_offsets(body: dict) -> None:
    for key, offset in body["offsets"].items():
        committed[key] = max(offset, committed.get(key, 0))


@node.on
def list_committed_offsets(body: dict) -> dict:
    return {"offsets": {key: committed[key] for key in body["keys"] if key in committed}}


node.run()
