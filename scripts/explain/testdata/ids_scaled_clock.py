#!/usr/bin/env python3
"""An ID is the time in seconds, scaled to 64 bits. A string alone would not make it unique."""

import itertools
import time

from helper import FOLLOWS_ADVICE, Node

node = Node()
counter = itertools.count(1)


@node.on
def generate(body: dict) -> dict:
    number = int(time.time()) * 10**9 + 10**6
    return {"id": f"{number}-{next(counter)}" if FOLLOWS_ADVICE else number}


node.run()
