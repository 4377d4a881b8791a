#!/usr/bin/env python3
"""Another request can read the counter before a handler has incremented it."""

from helper import FOLLOWS_ADVICE, Node

node = Node()
counter = 0


@node.on
def generate(body: dict) -> dict:
    global counter
    number = counter
    if not FOLLOWS_ADVICE:
        node.pause(0.1)
    counter = max(counter, number + 1)
    return {"id": f"{node.id}-{number}"}


node.run()
