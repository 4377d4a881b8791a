#!/usr/bin/env python3
"""The node answers each unknown type with error 10, also a reply. Only a first reply has
in_reply_to, because replies have no msg_id.
"""

import json
import sys

from helper import FOLLOWS_ADVICE, Node

node = Node()
elements: set[int] = set()

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok"}
    if FOLLOWS_ADVICE and (body["type"] == "error" or "in_reply_to" in body):
        continue
    if body["type"] == "init":
        node.init(body)
    elif body["type"] == "read":
        reply["value"] = sorted(elements)
    elif body["type"] in ("add", "copy"):
        elements.add(body["element"])
        if body["type"] == "add":
            node.send(node.peers[0], {**body, "type": "copy"})
    else:
        reply = {"type": "error", "code": 10}
    if "msg_id" in body:
        reply["in_reply_to"] = body["msg_id"]
    node.send(message["src"], reply)
