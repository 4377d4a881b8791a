package virtual

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/protocol"
)

// This file describes the stall in which a leader serves no request.

const (
	adviceOldEntry = "An entry of an earlier term must not stop the leader's search for its " +
		"commit index. When a majority has an entry of the current term, the leader commits " +
		"that one and all before it (§5.4.2)."
	adviceBareMajority = "The nodes that run are just a majority. Check that the leader counts " +
		"its own log, and needs no more than half of all nodes plus one."
	adviceReadWaits = "A leader that serves reads only after it has committed an entry of its " +
		"term must append a no-op when it is elected, or send reads through the log until then (§8)."
)

func (s *settler) noService(wait string, r *reign) Finding {
	request := s.client.todo[0]
	f := Finding{Rule: RuleNoService, Text: fmt.Sprintf("%s, no %s is served, in %s at %s.",
		wait, request, printable.Count(s.client.attempts, "attempt", "attempts"),
		strings.Join(s.Running, " "))}
	f.Proof = []string{fmt.Sprintf(
		"%s leads term %d, and sends entries up to %d and the commit index %d.",
		r.leader, r.term, r.last, r.commit)}
	hasOwnEntry := r.termOf[r.last] == r.term
	switch laggard := r.laggard(s.Running); {
	case laggard != "":
		lines, advice := s.describeLink(r, laggard)
		f.Proof, f.Advice = append(f.Proof, lines...), advice
	case hasOwnEntry && r.commit < r.last-1: // a commit index may count from another start
		f.Advice = s.describeUncommitted(r, &f.Proof)
	case !s.hasSentEntries(r):
		lines, _ := s.describeLink(r, s.busiestFollower(r))
		f.Proof = slices.Concat(f.Proof, []string{"It sends no new entry."}, lines)
		if request == Read && !hasOwnEntry {
			f.Advice = adviceReadWaits
		}
	}
	if m := s.client.refusal; m != nil {
		f.Proof = append(f.Proof, fmt.Sprintf("The last reply is from %s: %s",
			m.Src, protocol.Excerpt(m.Body)))
	} else {
		f.Proof = append(f.Proof, "No attempt gets a reply in time.")
	}
	return f
}

// describeUncommitted adds the figures of entries that all running nodes have, and that the leader
// does not commit. It returns the advice, or "".
func (s *settler) describeUncommitted(r *reign, proof *[]string) string {
	first := r.commit + 1
	term, isKnown := s.termAt(r, first)
	line := fmt.Sprintf("%d of %d nodes have them.", len(s.Running), len(s.cluster.nodes))
	if isKnown {
		line += fmt.Sprintf(" The first uncommitted one, %d, is of term %d.", first, term)
	}
	*proof = append(*proof, line)
	switch {
	case isKnown && term < r.term:
		return adviceOldEntry
	case isKnown && len(s.Running) < len(s.cluster.nodes):
		return adviceBareMajority
	}
	return ""
}

// termAt returns the term of an entry in a leader's log. If the leader has not sent that entry, it
// has it from the latest earlier leader that has.
func (s *settler) termAt(r *reign, index int64) (term int64, isKnown bool) {
	from := int64(-1)
	for _, earlier := range s.reigns {
		if t, ok := earlier.termOf[index]; ok && earlier.term <= r.term && earlier.term > from {
			term, from = t, earlier.term
		}
	}
	return term, from >= 0
}

// hasSentEntries reports whether a leader has recently sent an entry of its own term.
func (s *settler) hasSentEntries(r *reign) bool {
	return slices.ContainsFunc(s.recent(), func(m *Message) bool {
		return m.Raft.Term == r.term && len(m.Raft.Entries) > 0 &&
			r.termOf[endOf(&m.Raft)] == r.term && m.Time > s.progressAt
	})
}

// busiestFollower returns a follower whose last request was no heartbeat, or else any follower.
func (s *settler) busiestFollower(r *reign) string {
	busiest := r.leader // in a cluster of one
	for _, node := range s.Running {
		last := r.link(node).request
		isBusy := last != nil && !isHeartbeat(&last.Raft)
		if node != r.leader && (busiest == r.leader || isBusy) {
			busiest = node
		}
	}
	return busiest
}
