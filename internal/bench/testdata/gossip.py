#!/usr/bin/env python3
"""A node that is wrong on purpose, for looking at reports of invalid tests.

It answers every request from its own memory and tells the other nodes afterwards, once: available,
quick, and neither linearizable nor complete after a partition.
"""

import json
import sys

me, nodes, values, messages, logs, committed = "", [], {}, [], {}, {}


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def tell(change):
    """Does something here, and then at all other nodes."""
    do(*change)
    for node in nodes:
        if node != me:
            send(node, {"type": "gossip", "change": change})


def do(what, where, value):
    if what == "put":
        values[where] = value
    elif what == "append":
        values[where] = (values.get(where) or []) + [value]
    elif what == "log":
        logs.setdefault(where, []).append(value)
    elif what == "hear":
        messages.append(value)


def transact(steps):
    for f, key, value in steps:
        if f != "r":
            tell(["put" if f == "w" else "append", key, value])
        yield [f, key, values.get(key) if f == "r" else value]


def answer(kind, body):
    key = body.get("key")
    if kind == "read" and "key" not in body:
        return {"messages": messages}
    if kind in ("read", "cas") and key not in values:
        return {"type": "error", "code": 20, "text": "no such key"}
    if kind == "cas" and values[key] != body["from"]:
        return {"type": "error", "code": 22, "text": "another value"}
    if kind == "read":
        return {"value": values[key]}
    if kind in ("write", "cas"):
        tell(["put", key, body["to" if kind == "cas" else "value"]])
    elif kind == "broadcast":
        tell(["hear", None, body["message"]])
    elif kind == "txn":
        return {"txn": list(transact(body["txn"]))}
    elif kind == "send":
        tell(["log", key, body["msg"]])
        return {"offset": len(logs[key]) - 1}
    elif kind == "poll":
        return {"msgs": {k: list(enumerate(logs.get(k, [])))[o:] for k, o in body["offsets"].items()}}
    elif kind == "commit_offsets":
        committed.update(body["offsets"])
    elif kind == "list_committed_offsets":
        return {"offsets": {k: committed[k] for k in body["keys"] if k in committed}}
    elif kind != "topology":
        return {"type": "error", "code": 10, "text": "not supported"}
    return {}


for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "gossip":
        do(*body["change"])
        continue
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "init":
        me, nodes = body["node_id"], body["node_ids"]
    else:
        reply |= answer(body["type"], body)
    send(message["src"], reply)
