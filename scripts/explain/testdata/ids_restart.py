#!/usr/bin/env python3
"""The node counts from 1 again after a kill."""

import itertools
import secrets

from helper import FOLLOWS_ADVICE, Node

node = Node()
counter = itertools.count(1)
start = f"{secrets.randbits(64)}-" if FOLLOWS_ADVICE else ""


@node.on
def generate(body: dict) -> dict:
    return {"id": f"{node.id}-{start}{next(counter)}"}


node.run()
