#!/usr/bin/env python3
"""Each node counts from 1, and does not put its name into the IDs."""

import itertools

from helper import FOLLOWS_ADVICE, Node

node = Node()
counter = itertools.count(1)


@node.on
def generate(body: dict) -> dict:
    return {"id": f"{node.id}-{next(counter)}" if FOLLOWS_ADVICE else next(counter)}


node.run()
