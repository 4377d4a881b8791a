#!/usr/bin/env python3
"""An ID has the node's number and a counter in 64 bits, but is sent as a float64."""

import itertools

from helper import FOLLOWS_ADVICE, Node

node = Node()
counter = itertools.count(1)


@node.on
def generate(body: dict) -> dict:
    number = 1 << 60 | int(node.id[1:]) << 30 | next(counter)
    return {"id": str(number) if FOLLOWS_ADVICE else float(number)}


node.run()
