package diagnosis

import (
	"cmp"
	"slices"

	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
)

// raftRules explain the findings of a Raft: in tests, in the course and in virtual time.
var raftRules = []rule{
	brokenRule,
	onAnomaly(staleRaftRead, registers.NotLinearizable),
	noRaftMessages,
	scenarioNotReached,
}

const (
	adviceMajority = "A majority of n nodes is n/2 + 1, with the division rounded down. Each " +
		"node counts once, your own included."
	adviceApply = "Reply to a client when its entry is applied, which requires that a " +
		"majority has it."
)

// raftAdvice has the remedy for each circumstance in which a rule of Raft can be broken.
var raftAdvice = map[raftcheck.Circumstance]string{
	raftcheck.StaleTermAccepted: "Compare the term of each request with your own before anything " +
		"else. If it is earlier, reply with your term and false, and change nothing.",
	raftcheck.StaleTermRepeated: "The reply has the term of the older request. Never go back to " +
		"an earlier term, and put your own current term into every reply.",

	raftcheck.SecondVote: "Record each vote, keep it until the term increases, and refuse every " +
		"other candidate of that term.",
	raftcheck.OwnVoteIgnored: "A candidate has voted for itself. Record that vote too, and keep " +
		"it until the term increases.",
	raftcheck.VoteLostToLeader: "The nodes do refuse second candidates, but this one heard from " +
		"a leader between its votes. Clear the vote only when the term increases.",

	raftcheck.LedWithoutCampaign: "The node led an earlier term, and did not campaign in this " +
		"one. A leader must become a follower when it adopts a later term.",
	raftcheck.OneVoteShort: adviceMajority,
	raftcheck.OldVotesCounted: "Only votes of an earlier term make up its majority. Ignore the " +
		"replies to the requests of an earlier election.",
	raftcheck.RefusalsCounted: "Only refusals make up its majority. Count a reply only if it " +
		"grants the vote.",

	raftcheck.UnknownEntryAccepted: "A follower must reject append_entries, even a heartbeat, " +
		"unless its entry at prev_log_index has prev_log_term.",
	raftcheck.TailKept: "In that log, an entry follows one of a later term. When an entry " +
		"conflicts with the leader's, delete it and all that follow it.",
	raftcheck.CutByShortRequest: "The missing entries lie past the end of the last request that " +
		"it accepted. Delete entries only from a conflict on: the same index with another term.",
	raftcheck.CandidateRejects: "The node was a candidate in that term. A candidate that gets " +
		"append_entries of its own term has lost: it becomes a follower, and handles the request.",

	raftcheck.OlderLogElected: "The candidate's log was not shorter, but older. Compare the " +
		"terms of the last entries first, and the lengths only if those terms are equal.",

	raftcheck.OneCopyShort: adviceMajority,
	raftcheck.ShortAcknowledgementsCounted: "Only replies to requests without that entry make up " +
		"its majority. Set a follower's match index from the request that it acknowledged, not " +
		"from the leader's current log.",
	raftcheck.OldAcknowledgementsCounted: "Ignore the reply to a request that you sent in an " +
		"earlier term.",
	raftcheck.OldMatchesCounted: "Only acknowledgements from its previous term as the leader " +
		"make up its majority. Reset every match index after each election.",
	raftcheck.OldEntryCommitted: "Advance the leader's commit index to N only if entry N is from " +
		"the current term. 'maelraft learn figure-8' shows why.",

	raftcheck.CommandMissing: "Put the client's request into its entry, and let each node build " +
		"its own store from the entries that it applies.",
	raftcheck.AnsweredEarly: adviceApply,
	raftcheck.CommittedPastRequest: "As a follower, the node had accepted a request whose " +
		"leader_commit covered that index, but whose entries did not. Commit no further than " +
		"the last entry of the request.",
	raftcheck.AnsweredByIndex: "A later leader had sent the node another entry for that index. " +
		"Either the node kept its own conflicting entry, which it must delete, or it replied for " +
		"the other one. A reply needs an applied entry with the request's index and term.",

	raftcheck.TermLost: "The term did not survive the restart. Store it before you send any " +
		"message of that term, and load it at the start.",
	raftcheck.VoteLost: "The vote did not survive the restart. Store it with the term before you " +
		"send the vote or your own request_vote, and load it at the start.",
	raftcheck.LogLost: "The entry did not survive the restart. Store entries before you " +
		"acknowledge them, and load the whole log at the start.",
	raftcheck.OwnEntryLost: "The entry did not survive the restart. A leader must store its own " +
		"entries too, before it counts them toward a majority.",
	raftcheck.RepairedLogLost: "A leader had replaced some of its entries before the restart. " +
		"The stored log must match the one in memory after a deletion too.",

	raftcheck.SnapshotLost: "The snapshot did not survive the restart. Store an installed " +
		"snapshot, with its last index and term, before you reply, and load it at the start.",
	raftcheck.OldSnapshotInstalled: "A snapshot can arrive late, or twice. Ignore one that ends " +
		"at or before your commit index, and keep the entries that follow its last one. If your " +
		"code does that, check that a late append_entries neither lowers that index nor deletes " +
		"entries.",
	raftcheck.SnapshotMislabeled: "last_included_term is the term of the entry at " +
		"last_included_index, and either may be wrong. Record both for the last applied entry " +
		"when you take the snapshot, and keep them across restarts.",
	raftcheck.LastTermLost: "When compaction has emptied the log, its last term is that of the " +
		"snapshot's last entry. Store it with the snapshot, and use it in request_vote and when " +
		"you compare logs for a vote.",
}

// presumes lists, for the rules whose circumstances rest on other rules, those other rules. For
// example, the messages show what a node's log holds only if the node checks prev_log_term.
var presumes = map[string][]string{
	"acknowledged-entries-stay": {"log-matching"},
	"election-restriction":      {"log-matching", "acknowledged-entries-stay"},
	"commit-by-majority":        {"log-matching", "elected-by-majority"},
}

// mayFollowFrom reports whether the cause of another violation can also explain a violation.
func mayFollowFrom(broken, other result.RaftFinding) bool {
	if broken.Rule == "state-machine-safety" { // it follows from all other rules together
		return other.Rule != broken.Rule
	}
	return other.Circumstance != raftcheck.Undecided &&
		slices.Contains(presumes[broken.Rule], other.Rule)
}

// brokenRule gives the remedy for the most basic circumstance in which a rule was broken.
func brokenRule(r *run, f result.Finding) explanation {
	if f.Raft == nil {
		return explanation{}
	}
	basic := *f.Raft
	for _, other := range r.result.Raft.Findings {
		if mayFollowFrom(basic, other) {
			return explanation{}
		}
		if other.Rule == basic.Rule && isMoreBasic(other.Circumstance, basic.Circumstance) {
			basic = other
		}
	}
	e := explanation{advice: raftAdvice[basic.Circumstance], atAnySpeed: true}
	e.advice += r.snapshotAdvice(basic.Circumstance)
	switch basic.Circumstance {
	case raftcheck.OneVoteShort, raftcheck.OneCopyShort:
		// With a fault, a right formula is one short too, as when a duplicate is counted.
		if r.virtual == nil || r.virtual.FaultFree != basic.Rule {
			return explanation{}
		}
	case raftcheck.TermLost, raftcheck.VoteLost, raftcheck.LogLost, raftcheck.RepairedLogLost,
		raftcheck.OwnEntryLost, raftcheck.SnapshotLost:
		e.advice = cmp.Or(r.sentTooEarly(basic, e.advice), r.restartAdvice(e.advice))
	case raftcheck.Undecided:
		e.advice = cmp.Or(r.sentTooEarly(basic, ""), e.advice)
	}
	if basic.Circumstance != f.Raft.Circumstance {
		e.advice = "The rule was also broken at " + seconds(basic.At) + ": " + basic.Text + " " +
			e.advice
	}
	return e
}

func isMoreBasic(one, other raftcheck.Circumstance) bool {
	return one != raftcheck.Undecided && (other == raftcheck.Undecided || one < other)
}
