package raftcheck

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
)

// A finding may rest on a reading of the messages that the run does not confirm. This file
// withdraws such findings: their rule then counts as not checked, with the reading as the reason.

// withdraw removes the findings of a rule, if it has any, and reports whether it had.
func (c *checker) withdraw(r *rule, why Lack) bool {
	if c.counts[r] == 0 {
		return false
	}
	c.counts[r], c.withdrawn[r] = 0, why
	c.findings = slices.DeleteFunc(c.findings, func(f result.RaftFinding) bool {
		return f.Rule == r.name
	})
	return true
}

// withdrawByConvention replays the run under each convention that it leaves open, and withdraws
// the findings of the rules that are then kept.
func (c *checker) withdrawByConvention(j *journal, conventions []convention) {
	for _, v := range conventions {
		for _, offset := range v.others {
			if len(c.findings) == 0 {
				return
			}
			v.apply(j.foreign, offset)
			other := replay(j, c.survey)
			v.apply(j.foreign, v.offset)
			for _, r := range rules {
				if other.counts[r] == 0 {
					c.withdraw(r, Lack{Reason: fmt.Sprintf("the run does not show whether %s "+
						"counts like prevLogIndex or differs from it by one, as a length does, "+
						"and the rule is broken in only one of these cases", v.field)})
				}
			}
		}
	}
}

// restOnAbsence lists, for each kind, the rules whose findings say that no such message arrived.
var restOnAbsence = map[raftmsg.Kind][]*rule{
	raftmsg.VoteReply:   {electedByMajority},
	raftmsg.AppendReply: {commitByMajority, commitInCurrentTerm, stateMachineSafety},
	raftmsg.AppendEntries: {
		logMatching, acknowledgedEntriesStay, commitByMajority, electionRestriction,
		commitInCurrentTerm, stateMachineSafety, entriesCarryCommands,
	},
}

// withdrawByUnreadable withdraws the findings that an unreadable message may refute.
func (c *checker) withdrawByUnreadable(j *journal) {
	for _, u := range j.unreadable {
		if u.Partial && u.Closest == raftmsg.AppendEntries {
			continue // the survey covers the fields that a request lacks
		}
		for _, r := range restOnAbsence[u.Closest] {
			if c.withdraw(r, Lack{Reason: u.String(), Refutable: true}) {
				c.unreadable = u.String()
			}
		}
	}
}

// withdrawByVoteTypes withdraws the findings about votes if the requests for them have two types,
// because one may be a pre-vote.
func (c *checker) withdrawByVoteTypes(j *journal) {
	var first *message
	for _, m := range j.foreign {
		switch {
		case m.Kind != raftmsg.RequestVote:
		case first == nil:
			first = m
		case m.Type != first.Type:
			for _, r := range []*rule{termsNeverFall, staleTermsRejected, oneVotePerTerm} {
				c.withdraw(r, Lack{Reason: fmt.Sprintf("both %.40q and %.40q look like "+
					"RequestVote, and one may be a pre-vote, which needs pre_vote in its type",
					first.Type, m.Type)})
			}
			return
		}
	}
}
