#!/usr/bin/env python3
"""A plain Raft for the lin-kv workload, as a student would write it from Figure 2 of the paper.

The bench's tests grade this node. It is correct unless --bug plants one of the mistakes in BUGS.
Its messages are those of Maelstrom's Raft tutorial, and as there, index 1 of every log holds a
placeholder of term 0. It has no pre-vote, no no-op entry and no snapshots. Reads go through the
log, and a follower proxies requests to the leader. It also runs in virtual time, which
docs/course/virtual-time.md specifies.
"""

import argparse
import json
import os
import random
import select
import sys
import time

BUGS = {
    "two-votes-per-term": "a node does not check whether it has already voted",
    "vote-for-a-short-log": "a node votes without comparing logs",
    "longer-log-wins": "logs are compared by length alone",
    "half-is-a-majority": "half of the nodes, rounded down, are a majority",
    "stale-terms-count": "messages of earlier terms are handled like current ones",
    "figure-8": "entries of earlier terms are committed by counting replicas",
    "no-consistency-check": "a follower does not compare prev_log_term",
    "commit-to-the-log-end": "a follower commits up to the end of its log",
    "truncate-always": "a follower truncates its log even without a conflict",
    "vote-not-saved": "the vote is not stored",
    "stale-read": "the leader answers reads from its own state",
    "heartbeat-clears-vote": "a follower forgets its vote when it accepts a leader",
    "deleted-entries-return": "entries that were replaced are back after a restart",
    "old-acknowledgement-counts": "a leader counts replies to requests of its earlier terms",
    "read-before-commit": "a new leader answers reads before it has committed an entry",
    "leader-stays-leader": "a leader adopts a higher term without becoming a follower",
    "match-the-log-end": "an acknowledgement counts for the leader's whole log",
    "conflict-keeps-the-tail": "a follower overwrites conflicting entries, but keeps later ones",
    "reply-by-index": "a client gets the result of whichever entry is applied at its index",
    "match-index-survives": "a leader keeps the match_index of its earlier terms",
}

# Times are in seconds.
ELECTION_TIMEOUT = 0.4  # each timeout is drawn from one to two times this
HEARTBEAT_INTERVAL = 0.1
RETRY_INTERVAL = 0.15  # entries that were not acknowledged are sent again after this
RPC_LIFETIME = 30  # a later reply is ignored

MAX_ENTRIES = 64  # in one append_entries

FOLLOWER, CANDIDATE, LEADER = "follower", "candidate", "leader"


def error(code, text):
    return {"type": "error", "code": code, "text": text}


def sync(path: str) -> None:
    """Return when a file's contents, or the names in a directory, will survive a power cut."""
    if Storage.is_virtual:  # Virtual time has no power cuts, and a sync would slow a search down.
        return
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


class Network:
    """Maelstrom's protocol: one JSON message per line on stdin and stdout. It is also the clock."""

    def __init__(self):
        self.unread = b""
        self.unwritten = []
        self.virtual_now = None  # in microseconds; None on the wall clock
        self.reset()

    def reset(self) -> None:
        self.node_id = None
        # A reply to an earlier incarnation must not match a request of this one.
        self.next_msg_id = random.randrange(1, 10**6) * 10**6
        self.callbacks = {}  # msg_id -> (expiry, function), oldest first

    def now(self) -> float:
        """Return the time in seconds."""
        return time.monotonic() if self.virtual_now is None else self.virtual_now / 1e6

    def send(self, dest, body):
        self.unwritten.append(json.dumps({"src": self.node_id, "dest": dest, "body": body}))
        if self.virtual_now is None:
            self.flush()

    def end_turn(self, delay: float) -> None:
        """Ask to be woken after the delay, rounded up, and write the turn's lines at once."""
        self.unwritten.append(f'{{"wake": {self.virtual_now + int(delay * 1e6) + 1}}}')
        self.flush()

    def flush(self) -> None:
        sys.stdout.write("\n".join(self.unwritten) + "\n")
        sys.stdout.flush()
        self.unwritten.clear()

    def reply(self, request, body):
        self.send(request["src"], {**body, "in_reply_to": request["body"]["msg_id"]})

    def rpc(self, dest, body, callback):
        now = self.now()
        while self.callbacks:
            oldest = next(iter(self.callbacks))
            if self.callbacks[oldest][0] > now:
                break
            del self.callbacks[oldest]
        self.next_msg_id += 1
        self.callbacks[self.next_msg_id] = (now + RPC_LIFETIME, callback)
        self.send(dest, {**body, "msg_id": self.next_msg_id})

    def handle_reply(self, body):
        _, callback = self.callbacks.pop(body["in_reply_to"], (None, None))
        if callback:
            callback(body)

    def receive(self, timeout):
        """Return the messages that arrive within the timeout. Exit at the end of the input.

        Virtual time passes only with an input, so there is no timeout in it.
        """
        if self.virtual_now is None and not select.select([0], [], [], timeout)[0]:
            return []
        data = os.read(0, 1 << 16)
        if not data:
            sys.exit(0)
        *lines, self.unread = (self.unread + data).split(b"\n")
        if not lines and self.virtual_now is not None:
            return self.receive(timeout)  # a turn needs a whole line
        return [json.loads(line) for line in lines]


class Storage:
    """Figure 2's persistent state, with a journal of its changes if there is a directory.

    Each change is synced before any message that depends on it, so it survives a power cut.
    """

    is_virtual = False

    def __init__(self, directory, bug):
        self.directory = directory
        self.bug = bug
        self.term = 0
        self.voted_for = None
        self.log = [{"term": 0, "op": None}]
        self.journal = None
        if directory:
            os.makedirs(directory, exist_ok=True)
            self.journal = open(os.path.join(directory, "journal"), "a+b")
            self.recover()

    def reopen(self) -> "Storage":
        """Close the journal, and return the state that a new process would find."""
        if self.journal:
            self.journal.close()
        return Storage(self.directory, self.bug)

    def recover(self):
        self.journal.seek(0)
        data = self.journal.read()
        complete = data.rfind(b"\n") + 1  # a kill may have cut the last line short
        self.journal.truncate(complete)
        sync(self.journal.name)  # a kill may have come between a write and its sync
        sync(self.directory)
        for line in data[:complete].splitlines():
            if self.bug == "deleted-entries-return":
                self.apply({**json.loads(line), "after": len(self.log)})
            else:
                self.apply(json.loads(line))

    def apply(self, change):
        if "term" in change:
            self.term, self.voted_for = change["term"], change["voted_for"]
        else:
            self.log[change["after"]:] = change["entries"]

    def save(self, change):
        self.apply(change)
        if self.journal:
            self.journal.write(json.dumps(change).encode() + b"\n")
            self.journal.flush()
            sync(self.journal.name)

    def set_term(self, term, voted_for):
        self.save({"term": term, "voted_for": voted_for})

    def replace_after(self, index, entries):
        self.save({"after": index, "entries": entries})

    def last_index(self):
        return len(self.log)

    def entry(self, index):
        return self.log[index - 1]

    def term_at(self, index):
        """Return the term of an entry, or None if the log ends before it."""
        return self.entry(index)["term"] if index <= len(self.log) else None


class Registers:
    """The state machine."""

    def __init__(self):
        self.values = {}

    def apply(self, op):
        key = json.dumps(op["key"])
        if op["type"] == "write":
            self.values[key] = op["value"]
            return {"type": "write_ok"}
        if key not in self.values:
            return error(20, "the key does not exist")
        if op["type"] == "read":
            return {"type": "read_ok", "value": self.values[key]}
        if self.values[key] != op["from"]:
            return error(22, f"expected {op['from']}, found {self.values[key]}")
        self.values[key] = op["to"]
        return {"type": "cas_ok"}


class Raft:
    def __init__(self, storage, bug):
        self.net = Network()
        self.bug = bug
        self.reset(storage)

    def reset(self, storage: Storage) -> None:
        self.store = storage
        self.registers = Registers()
        self.peers = []
        self.role = FOLLOWER
        self.leader = None
        self.commit_index = 1
        self.last_applied = 1
        self.waiting = {}  # (index, term) of an entry -> the request to answer when it is applied
        self.election_at = float("inf")

        # State of a candidate.
        self.votes = set()

        # State of a leader.
        self.next_index = {}
        self.match_index = {}
        self.retry_at = {}  # peer -> when to send entries again if no reply comes
        self.heartbeat_at = 0

    # Terms

    def majority(self):
        nodes = len(self.peers) + 1
        if self.bug == "half-is-a-majority":
            return nodes // 2
        return nodes // 2 + 1

    def observe_term(self, term):
        """Become a follower if the term is higher than this node's (§5.1)."""
        if term > self.store.term:
            if self.role == LEADER:
                self.reset_election_timer()
            self.store.set_term(term, None)
            if self.bug == "leader-stays-leader" and self.role == LEADER:
                return
            self.role, self.leader = FOLLOWER, None

    def is_stale(self, term):
        if self.bug == "stale-terms-count":
            return False
        return term < self.store.term

    # Elections (§5.2)

    def reset_election_timer(self):
        self.election_at = self.net.now() + ELECTION_TIMEOUT * (1 + random.random())

    def vote_for(self, candidate):
        if self.bug == "vote-not-saved":
            self.store.voted_for = candidate
        else:
            self.store.set_term(self.store.term, candidate)

    def start_election(self):
        self.store.set_term(self.store.term + 1, None)
        self.vote_for(self.net.node_id)
        self.role, self.leader = CANDIDATE, None
        self.votes = {self.net.node_id}
        self.reset_election_timer()
        for peer in self.peers:
            self.request_vote(peer)
        self.count_votes()

    def request_vote(self, peer):
        term = self.store.term

        def on_reply(reply):
            self.observe_term(reply["term"])
            if self.role == CANDIDATE and not self.is_stale(term) and reply["vote_granted"]:
                self.votes.add(peer)
                self.count_votes()

        self.net.rpc(peer, {
            "type": "request_vote",
            "term": term,
            "candidate_id": self.net.node_id,
            "last_log_index": self.store.last_index(),
            "last_log_term": self.store.term_at(self.store.last_index()),
        }, on_reply)

    def count_votes(self):
        if len(self.votes) < self.majority():
            return
        self.role, self.leader = LEADER, self.net.node_id
        self.next_index = {peer: self.store.last_index() + 1 for peer in self.peers}
        if self.bug != "match-index-survives" or not self.match_index:
            self.match_index = {peer: 0 for peer in self.peers}
        self.retry_at = {peer: 0 for peer in self.peers}
        self.heartbeat_at = 0
        print(f"leader of term {self.store.term}", file=sys.stderr, flush=True)

    def may_vote_for(self, candidate):
        if self.bug == "two-votes-per-term":
            return True
        return self.store.voted_for in (None, candidate)

    def is_up_to_date(self, last_term, last_index):
        """Report whether a log with this last entry is at least as up to date (§5.4.1)."""
        own_index = self.store.last_index()
        if self.bug == "vote-for-a-short-log":
            return True
        if self.bug == "longer-log-wins":
            return last_index >= own_index
        return (last_term, last_index) >= (self.store.term_at(own_index), own_index)

    def on_request_vote(self, message):
        body = message["body"]
        self.observe_term(body["term"])
        granted = (
            not self.is_stale(body["term"])
            and self.may_vote_for(body["candidate_id"])
            and self.is_up_to_date(body["last_log_term"], body["last_log_index"])
        )
        if granted:
            self.vote_for(body["candidate_id"])
            self.reset_election_timer()
        self.net.reply(message, {
            "type": "request_vote_res", "term": self.store.term, "vote_granted": granted,
        })

    # Replication: the leader (§5.3)

    def replicate(self):
        """Send the entries and the heartbeats that are due. A heartbeat has no entries."""
        now = self.net.now()
        for peer in self.lagging_peers():
            if now >= self.retry_at[peer]:
                self.retry_at[peer] = now + RETRY_INTERVAL
                self.append_entries(peer, MAX_ENTRIES)
        if now >= self.heartbeat_at:
            self.heartbeat_at = now + HEARTBEAT_INTERVAL
            for peer in self.peers:
                self.append_entries(peer, 0)

    def lagging_peers(self):
        return [peer for peer in self.peers if self.next_index[peer] <= self.store.last_index()]

    def append_entries(self, peer, limit, confirm=None):
        """Send at most limit entries. Call confirm if the peer replies in this term."""
        term = self.store.term
        prev_index = min(self.next_index[peer] - 1, self.store.last_index())
        entries = self.store.log[prev_index:prev_index + limit]

        def on_reply(reply):
            nonlocal term
            self.observe_term(reply["term"])
            if self.bug == "old-acknowledgement-counts":
                term = self.store.term
            if self.role != LEADER or self.is_stale(term):
                return
            if confirm:
                confirm(peer)
            if reply["success"]:
                self.match_index[peer] = max(self.match_index[peer], prev_index + len(entries))
                if self.bug == "match-the-log-end":
                    self.match_index[peer] = self.store.last_index()
                self.next_index[peer] = self.match_index[peer] + 1
                self.advance_commit_index()
                if entries:
                    self.retry_at[peer] = 0
            elif self.next_index[peer] == prev_index + 1 and prev_index > 1:
                self.next_index[peer] -= 1
                self.retry_at[peer] = 0

        self.net.rpc(peer, {
            "type": "append_entries",
            "term": term,
            "leader_id": self.net.node_id,
            "prev_log_index": prev_index,
            "prev_log_term": self.store.term_at(prev_index),
            "entries": entries,
            "leader_commit": self.commit_index,
        }, on_reply)

    def advance_commit_index(self):
        """Commit the last entry that a majority has, if it is of the current term (§5.4.2)."""
        matches = sorted([self.store.last_index(), *self.match_index.values()], reverse=True)
        index = matches[self.majority() - 1]
        if self.bug == "figure-8" or self.store.term_at(index) == self.store.term:
            self.commit_index = max(self.commit_index, index)

    # Replication: the follower (§5.3)

    def on_append_entries(self, message):
        self.observe_term(message["body"]["term"])
        success = self.accept_entries(message["body"])
        self.net.reply(message, {
            "type": "append_entries_res", "term": self.store.term, "success": success,
        })

    def accept_entries(self, body):
        if self.is_stale(body["term"]):
            return False
        self.role, self.leader = FOLLOWER, body["leader_id"]
        if self.bug == "heartbeat-clears-vote":
            self.store.set_term(self.store.term, None)
        self.reset_election_timer()

        prev_index, entries = body["prev_log_index"], body["entries"]
        if not self.has_entry(prev_index, body["prev_log_term"]):
            return False
        self.merge(prev_index, entries)

        last_new = prev_index + len(entries)
        if self.bug == "commit-to-the-log-end":
            last_new = self.store.last_index()
        self.commit_index = max(self.commit_index, min(body["leader_commit"], last_new))
        return True

    def has_entry(self, index, term):
        if self.bug == "no-consistency-check":
            return index <= self.store.last_index()
        return self.store.term_at(index) == term

    def merge(self, prev_index, entries):
        """Store the entries from the first one that is missing or conflicts."""
        if self.bug == "truncate-always":
            self.store.replace_after(prev_index, entries)
            return
        for offset, entry in enumerate(entries):
            if self.store.term_at(prev_index + offset + 1) != entry["term"]:
                if self.bug == "conflict-keeps-the-tail":
                    entries = entries + self.store.log[prev_index + len(entries):]
                self.store.replace_after(prev_index + offset, entries[offset:])
                return

    # Clients (§8)

    def on_operation(self, message):
        body = message["body"]
        if self.role != LEADER:
            self.proxy(message)
        elif self.bug == "stale-read" and body["type"] == "read":
            self.net.reply(message, self.registers.apply(body))
        elif self.bug == "read-before-commit" and body["type"] == "read":
            self.read_after_heartbeats(message)
        else:
            entry = {"term": self.store.term, "op": {**body, "client": message["src"]}}
            self.store.replace_after(self.store.last_index(), [entry])
            self.waiting[self.entry_id(self.store.last_index())] = message
            self.advance_commit_index()

    def entry_id(self, index: int) -> tuple:
        """Return what identifies an entry. Another leader may put another one at its index."""
        if self.bug == "reply-by-index":
            return (index,)
        return index, self.store.term_at(index)

    def read_after_heartbeats(self, message):
        """Answer a read from this node's state once a majority has confirmed that it leads."""
        confirmed = {self.net.node_id}

        def confirm(peer):
            confirmed.add(peer)
            if len(confirmed) == self.majority():
                self.net.reply(message, self.registers.apply(message["body"]))

        for peer in self.peers:
            self.append_entries(peer, 0, confirm)

    def proxy(self, message):
        # A request from a peer has been proxied once already, and must not go round in circles.
        if self.leader is None or message["src"] in self.peers:
            self.net.reply(message, error(11, "this node is not the leader"))
        else:
            self.net.rpc(self.leader, message["body"], lambda r: self.net.reply(message, r))

    def apply_committed(self):
        while self.last_applied < min(self.commit_index, self.store.last_index()):
            self.last_applied += 1
            entry = self.store.entry(self.last_applied)
            result = self.registers.apply(entry["op"])
            request = self.waiting.pop(self.entry_id(self.last_applied), None)
            if request:
                self.net.reply(request, result)

    # The main loop

    def on_init(self, message):
        body = message["body"]
        reply = {"type": "init_ok"}
        if "virtual_time" in body:  # This init may stand for a restart: forget all but the disk.
            reply["virtual_time"] = True
            random.seed(body["virtual_time"]["seed"])
            Storage.is_virtual = True
            self.net.reset()
            self.reset(self.store.reopen())
        self.net.node_id = body["node_id"]
        self.peers = [node for node in body["node_ids"] if node != body["node_id"]]
        self.reset_election_timer()
        self.net.reply(message, reply)

    def handle(self, message):
        body = message["body"]
        if body["type"] == "init":
            self.on_init(message)
        elif self.net.node_id is None:
            pass  # After a restart, a peer's message can arrive before init.
        elif "in_reply_to" in body:
            self.net.handle_reply(body)
        elif body["type"] == "request_vote":
            self.on_request_vote(message)
        elif body["type"] == "append_entries":
            self.on_append_entries(message)
        elif body["type"] in ("read", "write", "cas"):
            self.on_operation(message)
        elif "msg_id" in body:
            self.net.reply(message, error(10, f"{body['type']} is not supported"))

    def time_to_next_timer(self):
        due = self.election_at
        if self.role == LEADER:
            due = min([self.heartbeat_at, *(self.retry_at[p] for p in self.lagging_peers())])
        return min(max(due - self.net.now(), 0), 1)

    def run(self):
        while True:
            for message in self.net.receive(self.time_to_next_timer()):
                self.net.virtual_now = message.get("now")
                if "body" in message:
                    self.handle(message)
                    self.apply_committed()
            if self.role != LEADER and self.net.now() >= self.election_at:
                self.start_election()
            if self.role == LEADER:
                self.replicate()
            if self.net.virtual_now is not None:
                self.net.end_turn(self.time_to_next_timer())


def main():
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="bugs:\n" + "\n".join(f"  {name:28}{text}" for name, text in BUGS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--bug", choices=BUGS, metavar="NAME", help="add this bug")
    parser.add_argument("--data-dir", metavar="DIR", help="keep term, vote and log here")
    args = parser.parse_args()
    Raft(Storage(args.data_dir, args.bug), args.bug).run()


if __name__ == "__main__":
    main()
