package course

import (
	"strconv"
	"time"

	"maelraft/internal/bench/raft/scenario"
)

// Lessons lists the lessons in the order in which to take them. They run on maelstrom/minimal,
// except that the one on snapshots needs the full node.
// scripts/tools/player/lessons.test.js compares each caption with the picture at its pause.
var Lessons = []Lesson{
	electionLesson, splitVoteLesson, cutOffLesson, logRepairLesson, figure8Lesson, staleReadLesson,
	snapshotLesson,
}

// Latency is how long a message of a lesson takes: long enough to be seen.
const Latency = 40 * time.Millisecond

// clientWaits is half of the time for which a minimal node lets a client wait.
const clientWaits = 450 * time.Millisecond

var electionLesson = Lesson{
	Name: "election", Title: "How a leader is elected", Scenario: "election",
	Notes: []Note{
		{
			Step: "leader",
			Text: "A heartbeat is an AppendEntries without entries. Each one resets the election " +
				"timer of the follower that receives it.",
			Code: "raft/core/replication.go: HearLeader",
		},
		{
			Step: "cut",
			Text: "They stay stuck in the network, so nothing resets the followers' timers. Each " +
				"follower has chosen a random timeout: watch the bold ring run out.",
			Code: "raft/core/election.go: Tick",
		},
		{
			Step: "candidate",
			Text: "As a candidate, it votes for itself and sends RequestVote to all other nodes.",
			Code: "raft/core/election.go: StartElection",
		},
		{
			Step: "vote",
			Text: "A node has one vote in each term. It gives it to the first candidate whose " +
				"log is at least as up to date as its own.",
			Code: "raft/core/election.go: handleVoteRequest",
		},
		{
			Step: "elected",
			Text: "Three of five votes are enough: any two majorities share a voter, so no other " +
				"node can win this term. The winner's first request carries a no-op entry.",
			Code: "raft/core/election.go: countVote",
		},
		{
			Step: "healed",
			Text: "It still acts as a leader. The rejections are on their way: a node rejects " +
				"every request of an earlier term, and answers with its own term.",
			Code: "raft/core/core.go: Step",
		},
		{
			Step: "stepped-down",
			Text: "A node that sees a later term adopts it and becomes a follower, whatever " +
				"its role.",
			Code: "raft/core/election.go: becomeFollower",
		},
	},
}

var splitVoteLesson = Lesson{
	Name: "split-vote", Title: "An election that no candidate wins", Scenario: "split-vote",
	Notes: []Note{
		{
			Step: "cut",
			Text: "The links are not cut. Watch these two timers run out. The bench will then " +
				"hold back the RequestVotes, as a slow network might, so that neither node " +
				"learns of the other.",
			Code: "raft/core/election.go: Tick",
		},
		{
			Step: "candidates",
			Text: "Each has voted for itself, and needs two more votes.",
			Code: "raft/core/election.go: StartElection",
		},
		{
			Step: "split",
			Text: "The fifth node has voted too, but the bench drops its reply. Two of five " +
				"votes do not make a leader.",
			Code: "raft/core/election.go: countVote",
		},
		{
			Step: "second-request",
			Text: "Watch the refusals: votedFor is already set for this term. A " +
				"second vote could give the term two leaders.",
			Code: "raft/core/election.go: handleVoteRequest",
		},
		{
			Step: "elected",
			Text: "The tied term never had a leader. Each node chooses a new timeout for every " +
				"election, so one of them usually starts well ahead of the others.",
			Code: "raft/core/election.go: ResetElectionTimer",
		},
	},
}

var cutOffLesson = Lesson{
	Name: "leader-cut-off", Title: "A leader without a majority cannot commit",
	Scenario: "leader-cut-off",
	Notes: []Note{
		{
			Step: "cut",
			Text: "The leader does not know. Watch it accept a client's write and append it to " +
				"its log.",
			Code: "maelstrom/minimal/minimal.go: submit",
		},
		{
			Step: "uncommitted",
			Text: "Its other requests are stuck in the network. Two of five nodes have the " +
				"entry, and a commit takes three. So the commit index stays behind the entry, " +
				"and the client gets no write_ok.",
			Code: "raft/core/replication.go: handleAppendReply",
		},
		{
			Step: "elected",
			Text: "None of its voters has the uncommitted entry, so the new leader does not need " +
				"it. There are now two leaders, in different terms.",
			Code: "raft/core/election.go: countVote",
		},
		{
			Step: "committed",
			Text: "Compare the logs: the same index holds different entries on the two sides. " +
				"Only the majority's entry is committed.",
			Code: "raft/core/replication.go: CommitTo",
		},
		{
			Step: "stale-append",
			Text: "Their term is below that of the receivers, so they come from a deposed leader.",
			Code: "raft/core/core.go: Step",
		},
		{
			Step: "healed",
			Text: "The minority still has the uncommitted entry. Watch its logs when the new " +
				"leader's requests arrive.",
			Code: "raft/core/replication.go: handleAppendRequest",
		},
		{
			Step: "stepped-down",
			Text: "No client was told that the deleted entry had succeeded, so nothing is lost.",
			Code: "raft/core/replication.go: appendMissing",
		},
	},
}

var logRepairLesson = Lesson{
	Name: "log-repair", Title: "How a leader repairs a follower's log", Scenario: "diverging-logs",
	Notes: []Note{
		{
			Step: "cut",
			Text: "Its log is now the longest, but it cannot commit the new entries.",
			Code: "raft/core/replication.go: Append",
		},
		{
			Step: "diverged",
			Text: "Compare the logs of the two leaders: they agree before that index, and differ " +
				"from there on.",
			Code: "raft/core/replication.go: CommitTo",
		},
		{
			Step: "elected",
			Text: "It starts every matchIndex at 0, and every nextIndex just after its old log, " +
				"where it appends a no-op. Each AppendEntries names the entry before nextIndex, " +
				"in prevLogIndex and prevLogTerm.",
			Code: "raft/core/replication.go: addPeers",
		},
		{
			Step: "mismatch",
			Text: "This is the consistency check. The rejection also says how far back to go: " +
				"watch the leader's nextIndex for this node fall.",
			Code: "raft/core/replication.go: handleAppendRequest",
		},
		{
			Step: "repaired",
			Text: "A follower deletes a conflicting entry and all that follow it. A leader never " +
				"overwrites or deletes its own entries, so all logs become like the leader's.",
			Code: "raft/core/replication.go: appendMissing",
		},
	},
}

// A new leader's no-op would travel with the old entry and commit it at once, which is panel (e).
// With one entry in each request, the bench can stop the run at panel (c) and go on to (d).
var figure8Lesson = Lesson{
	Name: "figure-8", Title: "Figure 8: a majority is not always enough", Scenario: "figure-8",
	NodeFlags: []string{"--one-entry"},
	Notes: []Note{
		{
			Step: "a",
			Text: "The letters are the panels of Figure 8. Two of five nodes have the entry, so " +
				"it is not committed. Where the paper crashes nodes, the bench drops messages.",
			Code: "raft/core/replication.go: Append",
		},
		{
			Step: "b",
			Text: "Its voters never saw the first entry. This rival's log now ends in a later " +
				"term than any other log, so it could win again and overwrite that index " +
				"everywhere. The first leader has not learned of the new term.",
			Code: "raft/core/log.go: UpToDate",
		},
		{
			Step: "c",
			Text: "matchIndex shows the majority, yet the commit index stays behind: a leader " +
				"counts replicas only for entries of its own term, and the bench drops its no-op.",
			Code: "raft/core/replication.go: CommitTo",
		},
		{
			Step: "d",
			Text: "That is safe only because the entry was never committed. Had the other " +
				"leader's no-op reached a majority, as in panel (e), it would have committed " +
				"both, and that majority would have refused this rival.",
			Code: "raft/core/replication.go: appendMissing",
		},
	},
}

var staleReadLesson = Lesson{
	Name: "stale-read", Title: "Why a leader cannot answer a read alone", Scenario: "stale-read",
	Notes: []Note{
		{
			Step: "first-write",
			Text: "Every node applies it to its own copy of the store.",
			Code: "maelstrom/minimal/minimal.go: apply",
		},
		{
			Step: "cut",
			Text: "No message tells it so, and a leader has no election timer. It remains the " +
				"leader of its term.",
			Code: "raft/core/election.go: ElectionIsDue",
		},
		{
			Step: "second-write",
			Text: "The write has completed, so every read that starts from now on must return " +
				"this value. The old leader still has the previous one.",
			Code: "raft/core/replication.go: CommitTo",
		},
		{
			// The picture may lack the entry: a leader sends none to unresponsive followers.
			Step: "read", Delay: clientWaits,
			Text: "This node answers a read only when it has committed it, like a write. Without " +
				"a majority, its commit index cannot advance, so the client gets no value.",
			Code: "maelstrom/minimal/minimal.go: serve",
		},
		{
			Step: "stepped-down",
			Text: "It is a follower now, and never answered the read with a value. A client may " +
				"have to retry during a partition, but it sees no stale value.",
			Code: "raft/core/election.go: becomeFollower",
		},
	},
}

// The flags turn off the full node's shortcuts, so that its messages are those of the paper.
var snapshotLesson = Lesson{
	Name: "snapshot", Title: "How a follower catches up from a snapshot",
	Scenario: scenario.Compaction.Name,
	NodeFlags: []string{
		"--snapshot-entries", strconv.Itoa(scenario.CompactionEntries), "--trim-log",
		"--election-timeout", "1000", "--heartbeat", "250",
		"--no-thrifty", "--no-copies", "--no-early-commit",
	},
	Notes: []Note{
		{
			Step: "cut",
			Text: "The other four nodes are a majority, so they go on without it. It will time " +
				"out and ask for pre-votes, which reach no node and do not change its term.",
			Code: "raft/core/replication.go: CommitTo",
		},
		{
			Step: "behind",
			Text: "The log grows with every write, although the store keeps only the latest " +
				"value of each key. Watch what the next write does to the logs.",
			Code: "raft/snapshots.go: isDue",
		},
		{
			Step: "compacted",
			Text: "A snapshot is a copy of the store, with the index and term of the last " +
				"applied entry. Each node takes its own, and discards the entries that it covers.",
			Code: "raft/snapshots.go: compact",
		},
		{
			Step: "sent",
			Text: "No AppendEntries can fill that gap, so the leader sends its snapshot in " +
				"InstallSnapshot.",
			Code: "raft/snapshots_send.go: sendTo",
		},
		{
			Step: "installed",
			Text: "It discards its log and replaces its store. A snapshot has only committed " +
				"entries, so its commit index moves there too. It still lacks the later entries.",
			Code: "raft/snapshots.go: handleChunk",
		},
		{
			Step: "caught-up",
			Text: "The rest came in AppendEntries, with the snapshot's index and term as " +
				"prevLogIndex and prevLogTerm. All stores are equal again.",
			Code: "raft/core/replication.go: handleAppendRequest",
		},
	},
}
