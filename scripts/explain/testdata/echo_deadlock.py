#!/usr/bin/env python3
"""A handler holds a lock while it waits for a peer, whose handler needs the peer's lock."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
locked = False


@node.on
def echo(body: dict) -> dict:
    global locked
    node.lock.wait_for(lambda: not locked)
    locked = not FOLLOWS_ADVICE
    node.pause(0.5)  # both nodes take their lock in this time
    node.call(node.peers[0], {"type": "copy", "text": body["echo"]})
    locked = False
    node.lock.notify_all()
    return {"echo": body["echo"]}


@node.on
def copy(body: dict) -> None:
    node.lock.wait_for(lambda: not locked)


node.run()
