#!/usr/bin/env python3
"""A node for the Raft course. Your code goes into the class Raft; the rest is plumbing.

Handlers, timers and callbacks run one at a time, so you need no locks. None of them may block:
use after() instead of sleeping. Stdout carries the messages, so print with log().

For 'maelraft search', the same inputs must give the same messages: loop over lists and dicts, not
over sets. The search restarts a node by making a new Raft, so keep no file open between handlers.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import select
import sys
import time
from dataclasses import dataclass
from typing import Any, Callable, Generic, Literal, Mapping, TypedDict, TypeVar

# ---- Your node ----


class Raft:
    """All state of your node belongs in this object, not in global variables."""

    def __init__(self, node: Node) -> None:
        self.node = node

    def on_start(self) -> None:
        """Runs once, after init and before any other handler. Start your timers here."""
        # TODO: see 'maelraft help raft-election'.

    def on_request_vote(self, request: Message[RequestVote]) -> None:
        """Handles a candidate's request. Its fields are in request.body."""
        # TODO: self.node.reply(request, RequestVoteRes(type="request_vote_res", ...))

    def on_append_entries(self, request: Message[AppendEntries]) -> None:
        """Handles a leader's heartbeat or entries."""
        # TODO: self.node.reply(request, AppendEntriesRes(type="append_entries_res", ...))

    def on_install_snapshot(self, request: Message[InstallSnapshot]) -> None:
        """Handles a leader's snapshot. Only the sixth stage needs it."""
        # TODO: see 'maelraft help raft-snapshots'.

    def on_client_request(self, request: Message[Op]) -> None:
        """Handles a read, write or cas, from a client or forwarded by another node."""
        # TODO: see 'maelraft help raft-replication'.
        self.node.reply_error(request, TEMPORARILY_UNAVAILABLE, "this node serves no clients yet")


# ---- The messages of the course. Node adds msg_id and in_reply_to. ----

# A read, write or cas, with the fields that 'maelraft help lin-kv' shows.
Op = Mapping[str, Any]


class Entry(TypedDict):
    term: int
    op: Op | None


class RequestVote(TypedDict):
    type: Literal["request_vote"]
    term: int
    candidate_id: str
    last_log_index: int
    last_log_term: int


class RequestVoteRes(TypedDict):
    type: Literal["request_vote_res"]
    term: int
    vote_granted: bool


class AppendEntries(TypedDict):
    type: Literal["append_entries"]
    term: int
    leader_id: str
    prev_log_index: int
    prev_log_term: int
    entries: list[Entry]
    leader_commit: int


class AppendEntriesRes(TypedDict):
    type: Literal["append_entries_res"]
    term: int
    success: bool


class InstallSnapshot(TypedDict):
    type: Literal["install_snapshot"]
    term: int
    leader_id: str
    last_included_index: int
    last_included_term: int
    data: Any  # the store, as any JSON


class InstallSnapshotRes(TypedDict):
    type: Literal["install_snapshot_res"]
    term: int


# Error codes. Each of these promises that the request had no effect, and never will.
NOT_SUPPORTED = 10
TEMPORARILY_UNAVAILABLE = 11
KEY_DOES_NOT_EXIST = 20
PRECONDITION_FAILED = 22

# ---- What your node can call ----

Body = TypeVar("Body")


@dataclass
class Message(Generic[Body]):
    """A received message. Its body has neither msg_id nor in_reply_to, so it can be forwarded."""

    src: str
    msg_id: int | None
    body: Body


@dataclass
class Timer:
    due_ms: float
    action: Callable[[], None]
    cancelled: bool = False

    def cancel(self) -> None:
        self.cancelled = True


class Node:
    """Gives your code its identity, the time, random numbers, timers and the network."""

    def __init__(self, init: Mapping[str, Any], data_dir: str | None, now_ms: float) -> None:
        self.id: str = init["node_id"]
        self.node_ids: list[str] = init["node_ids"]  # all nodes, this one included
        self.peers = [other for other in self.node_ids if other != self.id]
        self.data_dir = data_dir  # None without --data-dir
        self.now_ms = now_ms  # the time of the current event; read no other clock
        seed = init.get("virtual_time", {}).get("seed")
        self.random = random.Random(seed)  # use no other source of randomness
        self._timers: list[Timer] = []  # the earliest first
        self._callbacks: dict[int, Callable[[Message[Any]], None]] = {}
        # With a random start, a reply to a request from before a restart matches no new request.
        self._last_msg_id = self.random.randrange(10**9)
        self._raft = Raft(self)

    def after(self, delay_ms: float, action: Callable[[], None]) -> Timer:
        """Runs action once after a delay, unless the timer is cancelled."""
        timer = Timer(self.now_ms + delay_ms, action)
        self._timers.append(timer)
        self._timers.sort(key=lambda t: t.due_ms)
        return timer

    def send(self, dest: str, body: Mapping[str, Any]) -> None:
        """Sends a message that expects no reply."""
        print(json.dumps({"src": self.id, "dest": dest, "body": body}), flush=True)

    def rpc(self, dest: str, body: Mapping[str, Any],
            on_reply: Callable[[Message[Any]], None]) -> None:
        """Sends a request. on_reply runs at most once: perhaps much later, perhaps never.

        The reply may have the type "error", and then has no term.
        """
        self._last_msg_id += 1
        self._callbacks[self._last_msg_id] = on_reply
        self.send(dest, {**body, "msg_id": self._last_msg_id})

    def reply(self, request: Message[Any], body: Mapping[str, Any]) -> None:
        """Answers a request, unless its sender expects no reply."""
        if request.msg_id is not None:
            self.send(request.src, {**body, "in_reply_to": request.msg_id})

    def reply_error(self, request: Message[Any], code: int, text: str) -> None:
        self.reply(request, {"type": "error", "code": code, "text": text})

    def log(self, *values: object) -> None:
        """Writes a line to stderr, which the bench keeps in the node's log."""
        print(f"{self.now_ms:.0f} ms {self.id}:", *values, file=sys.stderr, flush=True)

    # ---- The event loop. To add a message type, add a branch to _dispatch. ----

    def _dispatch(self, src: str, body: dict[str, Any]) -> None:
        in_reply_to = body.pop("in_reply_to", None)
        message: Message[Any] = Message(src, body.pop("msg_id", None), body)
        if in_reply_to is not None:
            if in_reply_to in self._callbacks:
                self._callbacks.pop(in_reply_to)(message)
        elif body["type"] == "init":
            opt_in = {"virtual_time": True} if "virtual_time" in body else {}
            self.reply(message, {"type": "init_ok", **opt_in})
        elif body["type"] == "request_vote":
            self._raft.on_request_vote(message)
        elif body["type"] == "append_entries":
            self._raft.on_append_entries(message)
        elif body["type"] == "install_snapshot":
            self._raft.on_install_snapshot(message)
        elif body["type"] in ("read", "write", "cas"):
            self._raft.on_client_request(message)
        else:
            self.reply_error(message, NOT_SUPPORTED, f"unknown type {body['type']}")

    def _step(self, now_ms: float, message: dict[str, Any] | None) -> None:
        """Advances the time, handles the message, if any, and runs the timers that are due."""
        self.now_ms = now_ms
        if message is not None:
            self._dispatch(message["src"], message["body"])
        due = [timer for timer in self._timers if timer.due_ms <= now_ms]
        del self._timers[:len(due)]
        for timer in due:
            if not timer.cancelled:
                timer.action()

    def _next_due_ms(self) -> float | None:
        """Returns when the next timer is due, if there is one."""
        return next((timer.due_ms for timer in self._timers if not timer.cancelled), None)


def start_node(init: dict[str, Any], data_dir: str | None, now_ms: float) -> Node:
    node = Node(init["body"], data_dir, now_ms)
    node._step(now_ms, init)
    node._raft.on_start()
    return node


def take_turn(node: Node | None, line: dict[str, Any], data_dir: str | None) -> Node:
    """Handles an input in virtual time, where the bench tells the time and each init restarts."""
    now_ms = line["now"] / 1000
    message = line if "body" in line else None
    if node is None or (message and message["body"]["type"] == "init"):
        node = start_node(line, data_dir, now_ms)
    else:
        node._step(now_ms, message)
    due_ms = node._next_due_ms()
    wake = None if due_ms is None else int(due_ms * 1000) + 1  # microseconds, rounded up
    print(json.dumps({"wake": wake}), flush=True)
    return node


class Stdin:
    """Reads lines with a timeout. sys.stdin would hide the lines in its buffer from select."""

    def __init__(self) -> None:
        self.buffer = b""

    def read(self, timeout_ms: float | None) -> dict[str, Any] | None:
        """Returns the next message, or None if there is none yet. Raises EOFError at the end."""
        if b"\n" not in self.buffer:
            timeout = None if timeout_ms is None else max(timeout_ms, 0) / 1000
            if select.select([sys.stdin], [], [], timeout)[0]:
                data = os.read(sys.stdin.fileno(), 1 << 16)
                if not data and not self.buffer:
                    raise EOFError
                self.buffer += data or b"\n"  # the last line may lack its newline
        if b"\n" not in self.buffer:
            return None
        line, self.buffer = self.buffer.split(b"\n", 1)
        return json.loads(line) if line.strip() else None


def main() -> None:
    parser = argparse.ArgumentParser(description="A node for the Raft course.")
    parser.add_argument("--data-dir", help="the directory for the persistent state")
    data_dir = parser.parse_args().data_dir
    started = time.monotonic()

    def clock_ms() -> float:
        return (time.monotonic() - started) * 1000

    stdin = Stdin()
    node: Node | None = None
    virtual = False  # whether the inputs tell the time
    while True:
        due_ms = node._next_due_ms() if node and not virtual else None
        try:
            message = stdin.read(None if due_ms is None else due_ms - clock_ms())
        except EOFError:
            return
        if message and "now" in message:
            node, virtual = take_turn(node, message, data_dir), True
        elif node and not virtual:
            node._step(clock_ms(), message)
        elif message and message["body"]["type"] == "init":  # earlier messages count as lost
            node = start_node(message, data_dir, clock_ms())


if __name__ == "__main__":
    main()
