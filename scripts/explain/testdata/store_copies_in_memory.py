#!/usr/bin/env python3
"""The node stores the elements of its clients on disk, but those of its peers only in memory."""

from disk import persist, save
from helper import FOLLOWS_ADVICE, Node

node = Node()
stored: dict = {"elements": [], "unsent": [], "field": "value"}
copied: list[int] = []


@node.on
def topology(body: dict) -> None:
    stored["field"] = "messages"  # only broadcast has a topology


@node.on
def add(body: dict) -> None:
    element = body.get("element", body.get("message"))
    stored["elements"].append(element)
    stored["unsent"] += [[peer, element] for peer in node.peers]


@node.on
def read(body: dict) -> dict:
    return {stored["field"]: sorted({*stored["elements"], *copied})}


@node.repeat
def resend() -> None:
    for peer, element in stored["unsent"]:
        node.send(peer, {"type": "copy", "element": element, "by": node.id})


@node.on
def copy(body: dict) -> None:
    (stored["elements"] if FOLLOWS_ADVICE else copied).append(body["element"])
    save(node, stored)
    node.send(body["by"], {"type": "received", "element": body["element"], "by": node.id})


@node.on
def received(body: dict) -> None:
    done = [body["by"], body["element"]]
    stored["unsent"] = [unsent for unsent in stored["unsent"] if unsent != done]


node.handlers["broadcast"] = add
persist(node, stored)
node.run()
