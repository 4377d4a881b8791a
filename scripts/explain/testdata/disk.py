"""Keeps a node's state in a file, so that it survives a kill."""

import json
import os
import sys

from helper import Node


def path(node: Node) -> str:
    directory = sys.argv[sys.argv.index("--data-dir") + 1]
    return os.path.join(directory, node.id + ".json")


def save(node: Node, state: dict) -> None:
    with open(path(node) + ".new", "w") as file:
        json.dump(state, file)
    os.replace(path(node) + ".new", path(node))


def persist(node: Node, state: dict) -> None:
    """Load the state at init, and store it before each reply. Call this after adding handlers."""
    handlers = dict(node.handlers)

    def handle(body: dict) -> dict | None:
        reply = handlers[body["type"]](body)
        if body["type"] == "init" and os.path.exists(path(node)):
            with open(path(node)) as file:
                state.update(json.load(file))
        save(node, state)
        return reply

    node.handlers = dict.fromkeys(handlers, handle)
