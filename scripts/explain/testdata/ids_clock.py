#!/usr/bin/env python3
"""An ID has the node's name and the time in seconds, so a node repeats its own IDs."""

import itertools
import time

from helper import FOLLOWS_ADVICE, Node

node = Node()
counter = itertools.count(1)


@node.on
def generate(body: dict) -> dict:
    number = next(counter) if FOLLOWS_ADVICE else int(time.time())
    return {"id": f"{node.id}-{number}"}


node.run()
