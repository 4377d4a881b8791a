#!/usr/bin/env python3
"""The node forwards messages that it has already seen, and takes 20 ms for each message."""

import json
import sys
import time

from helper import FOLLOWS_ADVICE

messages: set[int] = set()
neighbors: list[str] = []


def send(src: str, dest: str, body: dict) -> None:
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    time.sleep(0.02)
    message = json.loads(line)
    me, body = message["dest"], message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")}
    if body["type"] == "topology":
        neighbors = body["topology"][me]
    elif body["type"] == "read":
        reply["messages"] = sorted(messages)
    elif body["type"] == "broadcast" and not (FOLLOWS_ADVICE and body["message"] in messages):
        messages.add(body["message"])
        for peer in neighbors:
            if peer != message["src"]:
                send(me, peer, {"type": "broadcast", "message": body["message"]})
    if "msg_id" in body:
        send(me, message["src"], reply)
