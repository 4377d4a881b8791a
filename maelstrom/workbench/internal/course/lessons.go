package course

// Lessons lists the lessons in the order in which to take them.
var Lessons = []Lesson{
	electionLesson, splitVoteLesson, cutOffLesson, logRepairLesson, figure8Lesson, staleReadLesson,
}

var electionLesson = Lesson{
	Name: "election", Title: "How a leader is elected", Scenario: "election",
	Notes: []Note{
		{
			"leader",
			"A heartbeat is an AppendEntries without entries. Each one resets the election timer " +
				"of the follower that receives it.",
			"raft/core/replication.go: HearLeader",
		},
		{
			"cut",
			"Now the followers' timers run out, each after a random time. Watch for the first " +
				"node to send a PreVote: before it starts a term, it asks whether it could win.",
			"raft/prevote.go: startPreVote",
		},
		{
			"candidate",
			"As a candidate, it votes for itself and sends RequestVote to all other nodes.",
			"raft/core/election.go: StartElection",
		},
		{
			"vote",
			"A node has one vote in each term. It gives it to the first candidate whose log is " +
				"at least as up to date as its own.",
			"raft/core/election.go: handleVoteRequest",
		},
		{
			"elected",
			"Three of five votes are enough. Any two majorities share a voter, so no other node " +
				"can win this term.",
			"raft/core/election.go: countVote",
		},
		{
			"healed",
			"Watch the replies: a node rejects every request of an earlier term, and answers " +
				"with its own term.",
			"raft/core/core.go: Step",
		},
		{
			"stepped-down",
			"A node that sees a later term adopts it and becomes a follower, whatever its role.",
			"raft/core/election.go: becomeFollower",
		},
	},
}

var splitVoteLesson = Lesson{
	Name: "split-vote", Title: "An election that no candidate wins", Scenario: "split-vote",
	Notes: []Note{
		{
			"cut",
			"Watch these two time out. The bench will hold back their RequestVotes, as a slow " +
				"network might, so that neither learns of the other.",
			"raft/core/election.go: Tick",
		},
		{
			"candidates",
			"Each has voted for itself, and needs two more votes.",
			"raft/core/election.go: StartElection",
		},
		{
			"split",
			"The bench loses the fifth node's vote. Two of five votes do not make a leader.",
			"raft/core/election.go: countVote",
		},
		{
			"second-request",
			"Watch the refusals: votedFor is already set for this term. A second vote could " +
				"give the term two leaders.",
			"raft/core/election.go: handleVoteRequest",
		},
		{
			"elected",
			"The tied term never had a leader. Each node draws a new timeout for every election, " +
				"so one of them usually starts well ahead of the others.",
			"raft/core/election.go: ResetElectionTimer",
		},
	},
}

var cutOffLesson = Lesson{
	Name: "leader-cut-off", Title: "A leader without a majority cannot commit", Scenario: "leader-cut-off",
	Notes: []Note{
		{
			"cut",
			"The leader does not know yet. Watch it accept a client's write and append it to its log.",
			"raft/core/replication.go: Append",
		},
		{
			"uncommitted",
			"Watch its commit index, which stays behind the entry. An entry is committed only " +
				"when three of the five nodes have it, so the client gets no write_ok.",
			"raft/core/replication.go: handleAppendReply",
		},
		{
			"elected",
			"None of its voters has the uncommitted entry, so the new leader does not need it.",
			"raft/core/election.go: countVote",
		},
		{
			"committed",
			"Compare the logs: the same index now holds different entries on the two sides. " +
				"Only those of the majority are committed.",
			"raft/core/replication.go: CommitTo",
		},
		{
			"stale-append",
			"Their term shows that they come from a deposed leader.",
			"raft/core/core.go: Step",
		},
		{
			"healed",
			"Watch the logs of the minority when the new leader's requests arrive.",
			"raft/core/replication.go: handleAppendRequest",
		},
		{
			"stepped-down",
			"No client was told that this entry had succeeded, so nothing is lost.",
			"raft/core/replication.go: appendMissing",
		},
	},
}

var logRepairLesson = Lesson{
	Name: "log-repair", Title: "How a leader repairs a follower's log", Scenario: "diverging-logs",
	Notes: []Note{
		{
			"cut",
			"Watch its log grow while its commit index stays where it is.",
			"raft/core/replication.go: Append",
		},
		{
			"diverged",
			"Compare the terms in the logs: they agree up to some index, and differ after it.",
			"raft/core/replication.go: CommitTo",
		},
		{
			"elected",
			"A new leader sets nextIndex for every follower to its own last index + 1. Each " +
				"AppendEntries names the entry before that, in prevLogIndex and prevLogTerm.",
			"raft/core/replication.go: addPeers",
		},
		{
			"mismatch",
			"This is the consistency check. Watch prevLogIndex fall in the leader's next requests.",
			"raft/core/replication.go: handleAppendRequest",
		},
		{
			"repaired",
			"A follower deletes a conflicting entry and all that follow it. A leader never " +
				"overwrites or deletes its own entries, so all logs become like the leader's.",
			"raft/core/replication.go: appendMissing",
		},
	},
}

// Our leaders append a no-op, so the scenario ends with panel (e), not (d).
var figure8Lesson = Lesson{
	Name: "figure-8", Title: "Figure 8: a majority is not always enough", Scenario: "figure-8",
	Notes: []Note{
		{
			"a",
			"The letters are the panels of Figure 8. Two of five nodes have the entry, so it is " +
				"not committed. Where the paper crashes nodes, the bench cuts links (dotted).",
			"raft/core/replication.go: Append",
		},
		{
			"b",
			"Its voters never saw the first entry. This rival's log now ends in a later term than " +
				"any other log, so it could win another election and overwrite that index everywhere.",
			"raft/core/log.go: UpToDate",
		},
		{
			"c",
			"If no later entry came with it, the rival could still win and replace it, as in " +
				"panel (d). So a leader counts replicas only for entries of its own term.",
			"raft/core/replication.go: CommitTo",
		},
		{
			"e",
			"That entry is the no-op which our leaders append when they are elected. The bench " +
				"now cuts all links, so that no heartbeat keeps the rival from campaigning.",
			"raft/core/election.go: becomeLeader",
		},
		{
			"refused",
			"A majority of the logs now end in a later term than the rival's. It can never be " +
				"elected with its log, so the committed entries are safe.",
			"raft/core/log.go: UpToDate",
		},
	},
}

var staleReadLesson = Lesson{
	Name: "stale-read", Title: "Why a leader cannot answer a read alone", Scenario: "stale-read",
	Notes: []Note{
		{
			"first-write",
			"Every node applies it to its own copy of the store.",
			"raft/core/core.go: TakeCommitted",
		},
		{
			"cut",
			"No message tells it so. It steps down when no majority has replied for a while, but " +
				"a timer is no guarantee: the others may be faster.",
			"raft/prevote.go: checkQuorum",
		},
		{
			"second-write",
			"The write has completed, so every read that starts from now on must return this " +
				"value. The old leader still has the previous one.",
			"raft/core/replication.go: CommitTo",
		},
		{
			"read",
			"Watch the client: it gets no value while the node is cut off. A node serves a read " +
				"only after a majority has confirmed its term, in replies sent after the read arrived.",
			"raft/reads.go: readable",
		},
		{
			"stepped-down",
			"A client may have to wait or retry during a partition, but it never sees a stale value.",
			"raft/core/election.go: becomeFollower",
		},
	},
}
