#!/usr/bin/env python3
"""The node keeps its set in memory, so a kill destroys it."""

import sys
from pathlib import Path

from helper import FOLLOWS_ADVICE, Node

node = Node()
elements: set[int] = set()
file = Path(sys.argv[sys.argv.index("--data-dir") + 1], "elements")
if FOLLOWS_ADVICE and file.exists():
    elements.update(map(int, file.read_text().split()))


@node.on
def add(body: dict) -> None:
    if FOLLOWS_ADVICE:
        with file.open("a") as log:
            log.write(f"{body['element']}\n")
    elements.add(body["element"])


@node.on
def read(body: dict) -> dict:
    return {"value": sorted(elements)}


node.run()
