package virtual

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
)

// This file describes the stall in which a follower does not catch up.

const (
	adviceSnapshotReply = "When a follower has answered InstallSnapshot, the leader must move " +
		"its nextIndex and matchIndex past the snapshot (§7)."
	adviceBackUp = "After a rejection, the leader must lower nextIndex for good, until it " +
		"reaches an entry that the follower has (§5.3). If it has compacted that entry, it must " +
		"send its snapshot (§7)."
	adviceResend = "Any request or reply may be lost. A leader must send entries again until the " +
		"follower has acknowledged them, also without a new request of a client (§5.5)."
)

func (s *settler) noCatchUp(wait string, r *reign) Finding {
	node := r.laggard(s.Running)
	if node == "" {
		return Finding{Rule: RuleNoCatchUp, Text: wait + ", the network never falls quiet."}
	}
	f := Finding{Rule: RuleNoCatchUp, Text: fmt.Sprintf(
		"%s, %s does not catch up with %s, the leader of term %d, whose log reaches index %d.",
		wait, node, r.leader, r.term, r.last)}
	f.Proof, f.Advice = s.describeLink(r, node)
	return f
}

// exchange counts the requests of one description, and the answers to them.
type exchange struct {
	request                  *Message // the first
	sent, accepted, rejected int
	// outdated counts the answers with an earlier term than the request's, which a leader ignores.
	outdated int
}

// exchanges returns what a leader has recently sent to a follower, the most frequent first.
func (s *settler) exchanges(r *reign, node string) (all []*exchange) {
	byText, byRequest := map[string]*exchange{}, map[*Message]*exchange{}
	for _, m := range s.recent() {
		switch raft := &m.Raft; {
		case raft.From == r.leader && raft.To == node && raft.Kind.IsFromLeader():
			text := describeRequest(m)
			if byText[text] == nil {
				byText[text] = &exchange{request: m}
				all = append(all, byText[text])
			}
			byRequest[m] = byText[text]
			byText[text].sent++
		case raft.From == node && raft.Kind.IsFromFollower():
			switch e := byRequest[s.requestOf(m)]; {
			case e == nil:
			case raft.Term < r.term:
				e.outdated++
			case s.isRejection(raft):
				e.rejected++
			default:
				e.accepted++
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *exchange) int { return b.sent - a.sent })
	return all
}

// describeLink says what a leader has recently sent to a follower, and what that has answered. The
// advice is for a follower that lags, and may be "".
func (s *settler) describeLink(r *reign, node string) (lines []string, advice string) {
	const shown = 2
	all := s.exchanges(r, node)
	all = all[:min(len(all), shown)]
	for _, e := range all {
		lines = append(lines, fmt.Sprintf("%s sends %s %s, %s; %s %s.",
			r.leader, node, describeRequest(e.request), times(e.sent), node, e.describeAnswers()))
	}
	if len(all) == 0 {
		lines = append(lines, fmt.Sprintf("%s sends %s nothing.", r.leader, node))
	}
	l := r.link(node)
	last := fmt.Sprintf("%s has acknowledged nothing in term %d.", node, r.term)
	if l.snapshot != nil {
		last = fmt.Sprintf("%s has answered %s, and acknowledged no later entry.",
			node, describeRequest(l.snapshot))
	} else if l.acknowledged.Known {
		last = fmt.Sprintf("%s has acknowledged the log up to index %d.", node, l.acknowledged.N)
	}
	advice = l.advise(all)
	// A snapshot may have been lost on its way or in a restart, been ignored, or had a wrong term.
	// The messages decide only if the follower answers it again and again, and rejects nothing.
	rejects := slices.ContainsFunc(all, func(e *exchange) bool { return e.rejected > 0 })
	if m := s.lastSnapshotTo(node); m != nil && (rejects || advice != adviceSnapshotReply) {
		advice = ""
		if l.snapshot == nil {
			lines = append(lines, fmt.Sprintf("%s has sent %s %s.", m.Src, node, describeRequest(m)))
		}
	}
	return append(lines, last), advice
}

// lastSnapshotTo returns the last InstallSnapshot that was sent to a node, or nil.
func (s *settler) lastSnapshotTo(node string) *Message {
	for _, m := range slices.Backward(s.cluster.messages) {
		if m.Raft.Kind == raftmsg.InstallSnapshot && m.Raft.To == node {
			return m
		}
	}
	return nil
}

// advise returns the advice for the exchanges that repeat on a link, or "".
func (l *link) advise(exchanges []*exchange) string {
	// A single request may be a leftover of the last progress.
	repeated := slices.DeleteFunc(slices.Clone(exchanges), func(e *exchange) bool {
		return e.sent < 2
	})
	var advice []string
	for _, e := range repeated {
		advice = append(advice, l.adviseOn(e))
	}
	for _, likeliest := range []string{adviceSnapshotReply, adviceBackUp} {
		if slices.Contains(advice, likeliest) {
			return likeliest
		}
	}
	if advice = slices.Compact(advice); len(advice) == 1 {
		return advice[0]
	}
	return ""
}

func (l *link) adviseOn(e *exchange) string {
	request := &e.request.Raft
	wasMatched := l.acknowledged.Known && request.PrevLogIndex.N <= l.acknowledged.N
	switch {
	case e.accepted+e.rejected == 0, e.request.IsChunk():
	case request.Kind == raftmsg.InstallSnapshot:
		if e.rejected == 0 {
			return adviceSnapshotReply
		}
	case e.rejected == 0:
		if isHeartbeat(request) {
			return adviceResend
		}
	case !wasMatched && request.PrevLogTerm.N > 0: // the leader could go further back
		return adviceBackUp
	}
	return ""
}

func describeRequest(m *Message) string {
	switch r := &m.Raft; {
	case m.IsChunk():
		return fmt.Sprintf("a chunk of a snapshot up to index %d", r.LastLogIndex.N)
	case r.Kind == raftmsg.InstallSnapshot:
		return fmt.Sprintf("a snapshot up to index %d", r.LastLogIndex.N)
	case isBare(r):
		return "a heartbeat"
	case isHeartbeat(r):
		return fmt.Sprintf("a heartbeat after index %d", r.PrevLogIndex.N)
	}
	return fmt.Sprintf("entries after index %d", m.Raft.PrevLogIndex.N)
}

func (e *exchange) describeAnswers() string {
	accepts := "accepts"
	if e.request.Raft.Kind == raftmsg.InstallSnapshot { // the reply does not say that it has
		accepts = "answers"
	}
	switch {
	case e.accepted > 0 && e.rejected > 0:
		return fmt.Sprintf("%s %d and rejects %d", accepts, e.accepted, e.rejected)
	case e.accepted > 0:
		return fmt.Sprintf("%s %d", accepts, e.accepted)
	case e.rejected > 0:
		return fmt.Sprint("rejects ", e.rejected)
	case e.outdated > 0:
		return fmt.Sprintf("answers %d, but with an earlier term", e.outdated)
	}
	return "sends no reply of Raft"
}
