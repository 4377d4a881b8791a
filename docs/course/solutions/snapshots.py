#!/usr/bin/env python3
"""The Raft of raft.py with snapshots, as a student would add them from Figure 13 of the paper.

It solves the stage raft-snapshots. It is correct unless --bug plants one of the mistakes in BUGS.
Each node compacts its own log. A snapshot travels in one message, so install_snapshot has neither
offset nor done.
"""

import argparse
import json
import os
from typing import Any, Callable, Optional

import raft

BUGS = {
    "snapshot-not-stored": "an installed snapshot is gone after a restart",
    "snapshot-not-applied": "an installed snapshot does not reach the state machine",
    "old-snapshot-rolls-back": "a follower installs a snapshot that is older than its state",
    "empty-log-has-term-0": "in elections, a log that compaction has emptied ends with term 0",
    "snapshot-reply-ignored": "a leader does not advance next_index after a snapshot",
    "snapshot-newer-than-index": "a leader sends its current state with the index of its snapshot",
}

Json = dict[str, Any]


class Log:
    """A list of entries whose first ones have been discarded. Positions still count those."""

    def __init__(self, discarded: int, entries: list[Json]) -> None:
        self.discarded = discarded
        self.entries = entries

    def __len__(self) -> int:
        return self.discarded + len(self.entries)

    def __getitem__(self, where: slice) -> list[Json]:
        return self.entries[where.start - self.discarded:where.stop - self.discarded]


class Storage(raft.Storage):
    """Figure 2's persistent state, and the latest snapshot."""

    def __init__(self, directory: Optional[str], bug: Optional[str]) -> None:
        # The first snapshot stands for the placeholder at index 1.
        self.snapshot: Json = {"index": 1, "term": 0, "values": {}}
        super().__init__(directory, bug)
        if not directory:
            self.log = Log(1, [])

    def reopen(self) -> "Storage":
        if self.journal:
            self.journal.close()
        return Storage(self.directory, self.bug)

    def recover(self) -> None:
        self.log = Log(1, [])
        super().recover()

    def apply(self, change: Json) -> None:
        if "snapshot" in change:
            self.discard_up_to(change["snapshot"])
        elif "after" not in change:
            super().apply(change)
        elif change["after"] <= self.last_index():  # entries after a gap are of no use
            self.log.entries[change["after"] - self.log.discarded:] = change["entries"]

    def save(self, change: Json) -> None:
        if "snapshot" in change and self.journal:
            self.apply(change)
            self.rewrite_journal()
        else:
            super().save(change)

    def rewrite_journal(self) -> None:
        """Replace the journal with one that has only the current state, so that the disk shrinks.

        The rename is atomic, so a kill leaves either the whole old journal or the whole new one.
        """
        path = os.path.join(self.directory, "journal")
        with open(path + ".new", "w") as new:
            for change in (
                {"term": self.term, "voted_for": self.voted_for},
                {"snapshot": self.snapshot},
                {"after": self.log.discarded, "entries": self.log.entries},
            ):
                new.write(json.dumps(change) + "\n")
        raft.sync(path + ".new")
        self.journal.close()
        os.replace(path + ".new", path)
        raft.sync(self.directory)
        self.journal = open(path, "a+b")

    def discard_up_to(self, snapshot: Json) -> None:
        """Keep only the entries that follow the snapshot's last one (Figure 13, steps 6 and 7)."""
        index, following = snapshot["index"], []
        if self.term_at(index) == snapshot["term"]:
            following = self.log[index:self.last_index()]
        self.snapshot, self.log = snapshot, Log(index, following)

    def entry(self, index: int) -> Json:
        return self.log[index - 1:index][0]

    def term_at(self, index: int) -> Optional[int]:
        """Return the term of an entry, or None if neither the log nor the snapshot tells it."""
        if index == self.snapshot["index"]:
            return self.snapshot["term"]
        return super().term_at(index) if index > self.snapshot["index"] else None


class Raft(raft.Raft):
    def __init__(self, storage: Storage, bug: Optional[str], snapshot_entries: int) -> None:
        self.snapshot_entries = snapshot_entries
        super().__init__(storage, bug)

    def reset(self, storage: raft.Storage) -> None:
        super().reset(storage)
        self.registers.values = dict(self.store.snapshot["values"])
        self.commit_index = self.last_applied = self.store.snapshot["index"]

    # Compaction (§7)

    def apply_committed(self) -> None:
        super().apply_committed()
        if self.last_applied - self.store.snapshot["index"] >= self.snapshot_entries:
            self.store.save({"snapshot": {
                "index": self.last_applied,
                "term": self.store.term_at(self.last_applied),
                "values": dict(self.registers.values),
            }})

    # Elections

    def last_log_term(self) -> int:
        if self.bug == "empty-log-has-term-0" and not self.store.log.entries:
            return 0
        return self.store.term_at(self.store.last_index())

    def request_vote(self, peer: str) -> None:
        term = self.store.term

        def on_reply(reply: Json) -> None:
            self.observe_term(reply["term"])
            if self.role == raft.CANDIDATE and not self.is_stale(term) and reply["vote_granted"]:
                self.votes.add(peer)
                self.count_votes()

        self.net.rpc(peer, {
            "type": "request_vote",
            "term": term,
            "candidate_id": self.net.node_id,
            "last_log_index": self.store.last_index(),
            "last_log_term": self.last_log_term(),
        }, on_reply)

    def is_up_to_date(self, last_term: int, last_index: int) -> bool:
        return (last_term, last_index) >= (self.last_log_term(), self.store.last_index())

    # Replication: the leader

    def append_entries(self, peer: str, limit: int, confirm: Optional[Callable] = None) -> None:
        if self.next_index[peer] <= self.store.snapshot["index"]:
            self.install_snapshot(peer)
        else:
            super().append_entries(peer, limit, confirm)

    def install_snapshot(self, peer: str) -> None:
        term, snapshot = self.store.term, self.store.snapshot
        if self.bug == "snapshot-newer-than-index":
            snapshot = {**snapshot, "values": self.registers.values}

        def on_reply(reply: Json) -> None:
            self.observe_term(reply["term"])
            if self.role != raft.LEADER or self.is_stale(term):
                return
            if self.bug == "snapshot-reply-ignored":
                return
            self.match_index[peer] = max(self.match_index[peer], snapshot["index"])
            self.next_index[peer] = self.match_index[peer] + 1
            self.retry_at[peer] = 0

        self.net.rpc(peer, {
            "type": "install_snapshot",
            "term": term,
            "leader_id": self.net.node_id,
            "last_included_index": snapshot["index"],
            "last_included_term": snapshot["term"],
            "data": snapshot["values"],
        }, on_reply)

    # Replication: the follower

    def accept_entries(self, body: Json) -> bool:
        """Skip the entries that the snapshot covers. They are committed, so they match."""
        snapshot = self.store.snapshot
        covered = snapshot["index"] - body["prev_log_index"]
        if covered > 0:
            body = {
                **body, "prev_log_index": snapshot["index"], "prev_log_term": snapshot["term"],
                "entries": body["entries"][covered:],
            }
        return super().accept_entries(body)

    def on_install_snapshot(self, message: Json) -> None:
        body = message["body"]
        self.observe_term(body["term"])
        if not self.is_stale(body["term"]):
            self.role, self.leader = raft.FOLLOWER, body["leader_id"]
            self.reset_election_timer()
            is_new = body["last_included_index"] > self.commit_index
            if is_new or self.bug == "old-snapshot-rolls-back":
                self.install({
                    "index": body["last_included_index"],
                    "term": body["last_included_term"],
                    "values": body["data"],
                })
        self.net.reply(message, {"type": "install_snapshot_res", "term": self.store.term})

    def install(self, snapshot: Json) -> None:
        if self.bug == "snapshot-not-stored":
            self.store.discard_up_to(snapshot)
        else:
            self.store.save({"snapshot": snapshot})
        if self.bug != "snapshot-not-applied":
            self.registers.values = dict(snapshot["values"])
        self.commit_index = self.last_applied = snapshot["index"]

    def handle(self, message: Json) -> None:
        if message["body"]["type"] == "install_snapshot" and self.net.node_id is not None:
            self.on_install_snapshot(message)
        else:
            super().handle(message)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="bugs:\n" + "\n".join(f"  {name:28}{text}" for name, text in BUGS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--bug", choices=BUGS, metavar="NAME", help="add this bug")
    parser.add_argument("--data-dir", metavar="DIR", help="keep term, vote, log and snapshot here")
    parser.add_argument(
        "--snapshot-entries", type=int, default=10, metavar="N",
        help="compact the log when it has this many applied entries (default 10)",
    )
    args = parser.parse_args()
    Raft(Storage(args.data_dir, args.bug), args.bug, args.snapshot_entries).run()


if __name__ == "__main__":
    main()
