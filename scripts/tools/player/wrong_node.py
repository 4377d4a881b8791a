#!/usr/bin/env python3
"""A node for the browser tests, in Python because that starts faster than Node.js.

It acknowledges every change, stores none, and reads a value that no client writes. So a test of it
is invalid however the operations are timed. Lost values alone would not do: on a busy machine, they
make the verdict unknown.
"""

import json
import sys
from typing import Any

Body = dict[str, Any]

NEVER_WRITTEN = -1


def answer(request: Body) -> Body:
    """Returns the fields of the reply."""
    kind = request["type"]
    if kind == "read":
        return {"value": NEVER_WRITTEN} if "key" in request else {"messages": [NEVER_WRITTEN]}
    if kind == "txn":
        return {"txn": [[f, k, [NEVER_WRITTEN] if f == "r" else v] for f, k, v in request["txn"]]}
    if kind == "send":
        return {"offset": 0}
    if kind == "poll":
        return {"msgs": {key: [[0, NEVER_WRITTEN]] for key in request["offsets"]}}
    if kind == "list_committed_offsets":
        return {"offsets": {}}
    return {}


def send(src: str, dest: str, body: Body) -> None:
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


def main() -> None:
    peers: list[str] = []
    for line in sys.stdin:
        message = json.loads(line)
        me, request = message["dest"], message["body"]
        if request["type"] == "gossip":
            continue
        print("</script><img src=x onerror=alert(1)>", request, file=sys.stderr, flush=True)
        for peer in peers:
            send(me, peer, {"type": "gossip"})  # for the charts of messages
        if request["type"] == "init":
            peers = [node for node in request["node_ids"] if node != me]
        reply = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
        send(me, message["src"], reply | answer(request))


if __name__ == "__main__":
    main()
