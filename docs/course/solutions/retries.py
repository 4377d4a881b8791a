#!/usr/bin/env python3
"""The Raft of snapshots.py, whose followers repeat a forwarded request that has no reply (§8).

It solves the optional point of the stage raft-snapshots, in each of the DESIGNS. It is correct
unless --bug plants one of the mistakes in BUGS. Its table of results never shrinks; §6.3 of the
thesis says how to expire them.
"""

import argparse
import random
from dataclasses import dataclass
from typing import Optional

import raft
import snapshots
from snapshots import Json

DESIGNS = {
    "timer": "a request is repeated every 0.3 s",
    "new-leader": "a request is repeated only when the term has changed",
    "one-at-a-time": "a node forwards one request at a time, and only its last result is kept",
    "own-log": "the leader does not reply, and a node finds the result in its own table",
}

BUGS = {
    "table-not-installed": "the table is missing from a snapshot that a follower installs",
    "table-not-restored": "the table is missing after a restart from a snapshot",
    "table-only-on-leader": "followers do not record the results of the entries that they apply",
    "checked-before-append": "the table is checked when a request arrives, not when it is applied",
    "result-not-kept": "a duplicate is answered with success, whatever its first result was",
    "lower-number-skipped": "a request counts as a duplicate if a later one has been applied",
    "retry-gets-new-id": "a request gets a new ID when it is sent in a new term",
    "refusal-passed-on": "the client gets error 11 if a retry reaches a node that does not lead",
}

FORWARD_INTERVAL = 0.3  # in seconds

# The table shares the dictionary of the registers, so every snapshot has it. Its keys have this
# prefix, which no JSON text has.
TABLE = "result of "


@dataclass
class Pending:
    """A client's request that has no result yet."""

    message: Json
    op: Json
    due: float = 0
    term: Optional[int] = None  # in which it was last sent


class Raft(snapshots.Raft):
    def __init__(self, args: argparse.Namespace) -> None:
        self.design = args.design
        super().__init__(snapshots.Storage(args.data_dir, None), args.bug, args.snapshot_entries)

    def reset(self, storage: raft.Storage) -> None:
        super().reset(storage)
        self.execute, self.registers.apply = self.registers.apply, self.apply_once
        self.session = f"{random.getrandbits(64):x}"  # the numbers start again after a restart
        self.number = 0
        self.pending: list[Pending] = []
        if self.bug == "table-not-restored":
            self.drop_table()

    def install(self, snapshot: Json) -> None:
        super().install(snapshot)
        if self.bug == "table-not-installed":
            self.drop_table()

    # The table of results

    def drop_table(self) -> None:
        values = self.registers.values
        self.registers.values = {key: values[key] for key in values if not key.startswith(TABLE)}

    def row(self, op: Json) -> str:
        if self.design == "one-at-a-time" or self.bug == "lower-number-skipped":
            return f"{TABLE}{op['session']}"
        return f"{TABLE}{op['session']} {op['number']}"

    def known_result(self, op: Json) -> Optional[Json]:
        number, result = self.registers.values.get(self.row(op), (0, None))
        if number < op["number"]:
            return None
        if self.bug == "lower-number-skipped" and number > op["number"]:
            return {"type": "write_ok"} if op["type"] == "write" else raft.error(13, "too old")
        if self.bug == "result-not-kept" and op["type"] == "cas":
            return {"type": "cas_ok"}
        return result

    def apply_once(self, op: Json) -> Json:
        if not op or "session" not in op:
            return self.execute(op)
        result = self.known_result(op)
        if result is None or self.bug == "checked-before-append":
            result = self.execute(op)
            if self.role == raft.LEADER or self.bug != "table-only-on-leader":
                self.registers.values[self.row(op)] = (op["number"], result)
        return result

    # Forwarding

    def on_operation(self, message: Json) -> None:
        op = message["body"]
        if "session" not in op:
            super().on_operation(message)
        elif self.design == "own-log":
            self.append(op)
        elif self.role == raft.LEADER and (result := self.known_result(op)):
            self.net.reply(message, result)
        else:
            super().on_operation(message)

    def append(self, op: Json) -> None:
        if self.role == raft.LEADER:
            self.store.replace_after(self.store.last_index(), [{"term": self.store.term, "op": op}])

    def proxy(self, message: Json) -> None:
        if self.leader is None or message["src"] in self.peers:
            super().proxy(message)
        else:
            self.pending.append(Pending(message, self.with_id(message["body"])))

    def with_id(self, op: Json) -> Json:
        self.number += 1
        return {**op, "session": self.session, "number": self.number}

    def apply_committed(self) -> None:
        """Follow each message with the retries that are due. Heartbeats serve as their timer."""
        super().apply_committed()
        if self.role == raft.LEADER or self.design == "own-log":
            for request in list(self.pending):
                if result := self.known_result(request.op):
                    self.finish(request, result)
        for request in self.pending[:1 if self.design == "one-at-a-time" else None]:
            if self.leader is not None and self.is_due(request):
                self.forward(request)

    def is_due(self, request: Pending) -> bool:
        if self.design == "new-leader" or self.role == raft.LEADER:
            return request.term != self.store.term
        return self.net.now() >= request.due

    def forward(self, request: Pending) -> None:
        def on_reply(reply: Json) -> None:
            # Error 11 is about this attempt only. Another one may have taken effect.
            if reply.get("code") != 11 or self.bug == "refusal-passed-on":
                self.finish(request, reply)

        if self.bug == "retry-gets-new-id" and request.term not in (None, self.store.term):
            request.op = self.with_id(request.op)
        request.due, request.term = self.net.now() + FORWARD_INTERVAL, self.store.term
        if self.role == raft.LEADER:
            self.append(request.op)
        else:
            self.net.rpc(self.leader, request.op, on_reply)

    def finish(self, request: Pending, result: Json) -> None:
        if request in self.pending:
            self.pending.remove(request)
            self.net.reply(request.message, result)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="\n".join(
            title + "".join(f"\n  {name:24}{text}" for name, text in choices.items())
            for title, choices in (("designs:", DESIGNS), ("bugs:", BUGS))
        ),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "--design", choices=DESIGNS, default="timer", metavar="NAME",
        help="retry in this way (default timer)",
    )
    parser.add_argument("--bug", choices=BUGS, metavar="NAME", help="add this bug")
    parser.add_argument("--data-dir", metavar="DIR", help="keep term, vote, log and snapshot here")
    parser.add_argument(
        "--snapshot-entries", type=int, default=10, metavar="N",
        help="compact the log when it has this many applied entries (default 10)",
    )
    Raft(parser.parse_args()).run()


if __name__ == "__main__":
    main()
