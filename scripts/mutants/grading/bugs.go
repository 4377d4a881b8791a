package main

const pythonRaft = "docs/course/solutions/raft.py"

// plantedBug says how the bench must notice a bug. Only this program knows that.
type plantedBug struct {
	name  string
	rule  string // the rule that the bug breaks; "" if only the clients can notice it
	stage string // the stage of the course that it must fail
}

// anyFinding stands for a broken rule, whichever it is.
const anyFinding = "*"

// bySearch stands for a finding of the stage's search, unless a test has broken a rule before it.
const bySearch = "search"

// plantedBugs are the bugs of the Raft in Python. Those that a search needs longest for come last.
var plantedBugs = []plantedBug{
	{"two-votes-per-term", "one-vote-per-term", "raft-election"},
	{"half-is-a-majority", "elected-by-majority", "raft-election"},
	{"stale-terms-count", "stale-terms-rejected", "raft-election"},
	{"no-consistency-check", "log-matching", "raft-replication"},
	{"commit-to-the-log-end", "state-machine-safety", "raft-replication"},
	{"truncate-always", "acknowledged-entries-stay", "raft-replication"},
	{"vote-for-a-short-log", "election-restriction", "raft-safety"},
	{"longer-log-wins", "election-restriction", "raft-safety"},
	{"figure-8", "commit-in-current-term", "raft-safety"},
	{"vote-not-saved", "one-vote-per-term", "raft-persistence"},
	{"stale-read", "", "raft-reads"},
	{"heartbeat-clears-vote", "one-vote-per-term", "raft-election"},
	{"deleted-entries-return", anyFinding, "raft-persistence"},
	{"read-before-commit", "", "raft-reads"},
	{"leader-stays-leader", "elected-by-majority", "raft-election"},
	{"match-the-log-end", "commit-by-majority", "raft-replication"},
	{"reply-by-index", "state-machine-safety", "raft-replication"},
	{"conflict-keeps-the-tail", bySearch, "raft-safety"},
	{"match-index-survives", bySearch, "raft-safety"},
	{"old-acknowledgement-counts", anyFinding, "raft-safety"},
}

// pythonArgs returns the arguments of maelraft that select the Raft in Python with a bug.
func pythonArgs(bug string) []string {
	return []string{"--bin", pythonRaft, "--", "--bug", bug}
}
