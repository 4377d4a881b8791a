package raftcheck

import (
	"cmp"

	"maelraft/internal/bench/raft/raftmsg"
)

// neededKinds and neededFields say which needs a kind of message, or a field of it, can meet.
var (
	neededKinds = map[raftmsg.Kind]need{
		raftmsg.RequestVote: needLastLog | needVotes, raftmsg.VoteReply: needVotes,
		raftmsg.AppendEntries: needAppends | needCommits, raftmsg.AppendReply: needAcknowledgements,
	}
	neededFields = map[string]need{
		"last_log_index": needLastLog, "last_log_term": needLastLog, "vote_granted": needVotes,
		"prev_log_index": needPrevLog, "prev_log_term": needPrevLog, "leader_commit": needCommits,
		"entries": needEntries | needEntryTerms, "a term in each entry": needEntryTerms,
		"success": needAcknowledgements,
	}
)

// meantFor returns the needs that a message might meet if it were readable.
func meantFor(u *raftmsg.Unreadable) (needs need) {
	if !u.Partial {
		return neededKinds[u.Closest] | needMessages
	}
	for _, field := range u.Missing {
		needs |= neededFields[field]
	}
	return needs
}

// findExamples picks an unreadable message for each need that is not met, if possible one that
// resembles a Raft message.
func (s *survey) findExamples(unreadable []*raftmsg.Unreadable) {
	s.examples = map[need]string{}
	for _, lack := range lacks {
		var best *raftmsg.Unreadable
		for _, u := range unreadable {
			if meantFor(u)&lack.need&^s.met != 0 && (best == nil || best.Closest == 0) {
				best = u
			}
		}
		if best != nil {
			s.examples[lack.need] = best.String()
			s.unreadable = cmp.Or(s.unreadable, best.String())
		}
	}
}
