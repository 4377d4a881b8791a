#!/usr/bin/env python3
"""An ID is the request's msg_id, which other clients use too."""

import itertools

from helper import FOLLOWS_ADVICE, Node

node = Node()
counter = itertools.count(1)


@node.on
def generate(body: dict) -> dict:
    return {"id": f"{node.id}-{next(counter)}" if FOLLOWS_ADVICE else body["msg_id"]}


node.run()
