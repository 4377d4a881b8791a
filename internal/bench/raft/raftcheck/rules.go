package raftcheck

// rule is a rule of the paper that messages can show to be broken.
type rule struct {
	name, section, statement string
	needs                    need
}

const needLogs = needAppends | needAcknowledgements | needWholeJournal

var (
	termsNeverFall = &rule{
		"terms-never-fall", "§5.1",
		"A node's term never decreases, not even when it restarts.", needMessages,
	}
	staleTermsRejected = &rule{
		"stale-terms-rejected", "§5.1",
		"A node rejects every request whose term is lower than its own.",
		needLeader | needWholeJournal,
	}
	oneVotePerTerm = &rule{
		"one-vote-per-term", "§5.2",
		"A node votes for at most one candidate in a term, even if it restarts.", needVotes,
	}
	electedByMajority = &rule{
		"elected-by-majority", "§5.2",
		"A candidate becomes leader only with the votes of a majority, all given in its term.",
		needLeader | needVotes | needFixedMembers | needWholeJournal,
	}
	oneLeaderPerTerm = &rule{
		"one-leader-per-term", "§5.2", "At most one node is the leader in a term.", needLeader,
	}
	logMatching = &rule{
		"log-matching", "§5.3",
		"Logs that have an entry with the same index and term are identical up to that entry.",
		needLogs,
	}
	acknowledgedEntriesStay = &rule{
		"acknowledged-entries-stay", "§5.3",
		"A node deletes an entry only if it conflicts with one from the leader.",
		needLogs | needKnownSnapshots,
	}
	commitByMajority = &rule{
		"commit-by-majority", "§5.3",
		"An entry is committed only when a majority has stored it.",
		needLogs | needCommits | needFixedMembers,
	}
	entriesCarryCommands = &rule{
		"entries-carry-commands", "§5.3",
		"Each entry holds a client's command, which every node applies to its own state.",
		needLeader | needEntries | needWholeJournal | needKnownSnapshots | needPlainCommands,
	}
	electionRestriction = &rule{
		"election-restriction", "§5.4.1",
		"A node votes only for a candidate whose log is at least as up to date as its own.",
		needLogs | needVotes | needLastLog,
	}
	commitInCurrentTerm = &rule{
		"commit-in-current-term", "§5.4.2",
		"A leader commits by counting replicas only an entry of its own term (Figure 8).",
		needLogs | needCommits | needFixedMembers,
	}
	leaderCompleteness = &rule{
		"leader-completeness", "§5.4.3",
		"A leader has every entry that was committed in an earlier term.",
		needAppends | needCommits | needLastLog,
	}
	committedEntriesStay = &rule{
		"committed-entries-stay", "§5.4.3",
		"A committed entry is never replaced by another.", needAppends | needCommits,
	}
	stateMachineSafety = &rule{
		"state-machine-safety", "§5.4.3",
		"A node applies only committed entries, so all nodes apply the same entry at each index.",
		needLogs | needCommits | needFixedMembers | needOperations,
	}
)

// rules lists the rules in the order of the paper.
var rules = []*rule{
	termsNeverFall, staleTermsRejected, oneVotePerTerm, electedByMajority, oneLeaderPerTerm,
	logMatching, acknowledgedEntriesStay, commitByMajority, entriesCarryCommands,
	electionRestriction, commitInCurrentTerm, leaderCompleteness, committedEntriesStay,
	stateMachineSafety,
}
