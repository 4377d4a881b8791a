package raftcheck

import (
	"maps"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
)

// The rules count as prevLogIndex does, wherever that starts. A node may count its other fields in
// another way: lastLogIndex, leaderCommit or matchIndex may be a length. This file infers from the
// run by how much each of them exceeds the index that it stands for.

// convention is what a run shows about the counting of one field.
type convention struct {
	kind   raftmsg.Kind // of the messages that have the field
	field  string
	offset int64   // the likeliest
	others []int64 // offsets that the run does not rule out
}

// counted returns the field of m that a convention applies to, or nil.
func (m *message) counted() *raftmsg.Number {
	switch m.Kind {
	case raftmsg.RequestVote:
		return &m.LastLogIndex
	case raftmsg.AppendEntries:
		return &m.LeaderCommit
	case raftmsg.AppendReply:
		return &m.MatchIndex
	}
	return nil
}

// apply makes the field an index in all messages, given that the nodes wrote it with an offset.
func (c convention) apply(messages []*message, offset int64) {
	for _, m := range messages {
		if n := m.counted(); m.Kind == c.kind && n.Known {
			n.N, m.offset = n.N+m.offset-offset, offset
		}
	}
}

// inferConventions completes the messages and applies the likeliest conventions to them.
func inferConventions(j *journal) []convention {
	if len(j.foreign) == 0 {
		return nil
	}
	if restoreZeros(j.foreign) {
		restoreRefusals(j.foreign)
	}
	pairReplies(j)
	all := []convention{inferLastIndex(j.foreign), inferCommit(j.foreign), inferMatch(j.foreign)}
	for _, c := range all {
		c.apply(j.foreign, c.offset)
	}
	distrustMatch(j.foreign)
	return all
}

// restoreZeros fills in the fields that an encoder omits when they are zero: those that some
// requests of a type have, but never as zero. It reports whether there were any.
func restoreZeros(messages []*message) (omitsZeros bool) {
	type usage struct{ isPresent, isZero [5]bool }
	numbers := func(m *message) [5]*raftmsg.Number {
		return [...]*raftmsg.Number{
			&m.LastLogIndex, &m.LastLogTerm, &m.PrevLogIndex, &m.PrevLogTerm, &m.LeaderCommit,
		}
	}
	usages := map[string]usage{}
	for _, m := range messages {
		u := usages[m.Type]
		for i, n := range numbers(m) {
			u.isPresent[i] = u.isPresent[i] || n.Known
			if n.Known && n.N == 0 {
				u.isZero[i] = true
			}
		}
		usages[m.Type] = u
	}
	for _, m := range messages {
		u := usages[m.Type]
		for i, n := range numbers(m) {
			if !n.Known && u.isPresent[i] && !u.isZero[i] && isRequest(m) {
				n.Known, omitsZeros = true, true
			}
		}
	}
	return omitsZeros
}

func isRequest(m *message) bool {
	return m.Kind == raftmsg.RequestVote || m.Kind == raftmsg.AppendEntries
}

// restoreRefusals takes a reply without success for a refusal, if others of its type have it,
// but no reply has it as false.
func restoreRefusals(messages []*message) {
	hasResult := map[string]bool{}
	for _, m := range messages {
		if m.HasResult && !m.Success && !m.Granted {
			return
		}
		hasResult[m.Type] = hasResult[m.Type] || m.HasResult
	}
	for _, m := range messages {
		if hasResult[m.Type] && m.Kind == raftmsg.AppendReply {
			m.HasResult = true
		}
	}
}

// tally counts the evidence for each offset.
type tally map[int64]int

func (t tally) add(offset int64, weight int) {
	if offset >= -1 && offset <= 1 {
		t[offset] += weight
	}
}

// likeliest returns the offset with the most evidence, and 0 in a tie.
func (t tally) likeliest() (best int64) {
	for _, offset := range []int64{1, -1} {
		if t[offset] > t[best] {
			best = offset
		}
	}
	return best
}

// inferLastIndex compares each leader's RequestVote with the log that it then replicates.
func inferLastIndex(messages []*message) convention {
	campaigns, inherited := map[nodeTerm]position{}, map[nodeTerm]position{}
	for _, m := range messages {
		key := nodeTerm{m.From, m.Term}
		if m.Kind == raftmsg.RequestVote && m.hasLast() {
			campaigns[key] = m.last()
		}
		for i := -1; m.hasPrev() && i < len(m.Entries) && m.entry(i).term < m.Term; i++ {
			if old, ok := inherited[key]; !ok || m.entry(i).index > old.index {
				inherited[key] = m.entry(i)
			}
		}
	}
	t := tally{}
	for key, last := range campaigns {
		switch end, ok := inherited[key]; {
		case !ok:
		case last.term <= 0 && end.term <= 0: // a node may treat the empty log as a special case
			t.add(last.index-end.index, 1)
		case last.term == end.term:
			t.add(last.index-end.index, len(campaigns)+1)
		}
	}
	c := convention{kind: raftmsg.RequestVote, field: "lastLogIndex", offset: t.likeliest()}
	if t[c.offset] <= len(campaigns) { // only empty logs support it
		t.add(0, 1)
	}
	delete(t, c.offset)
	c.others = slices.Sorted(maps.Keys(t))
	return c
}

// inferCommit compares leaderCommit with the ends of the log. A length is never as low as the index
// before the first entry, and an index is never beyond the last entry.
func inferCommit(messages []*message) convention {
	c := convention{kind: raftmsg.AppendEntries, field: "leaderCommit"}
	var start, end, lowest int64
	isFirst, passesEnd := true, false
	for _, m := range messages {
		if !m.hasPrev() || !m.LeaderCommit.Known {
			continue
		}
		if isFirst {
			start, end, lowest = m.PrevLogIndex.N, m.PrevLogIndex.N, m.LeaderCommit.N
			isFirst = false
		}
		start, end = min(start, m.PrevLogIndex.N), max(end, m.end().index)
		lowest = min(lowest, m.LeaderCommit.N)
		if end > start && m.LeaderCommit.N == end+1 {
			passesEnd = true
		}
	}
	switch {
	case lowest <= start:
	case passesEnd:
		c.offset = 1
	default:
		c.others = []int64{1}
	}
	return c
}

// inferMatch compares matchIndex with the end of the request that it acknowledges.
func inferMatch(messages []*message) convention {
	t := tally{}
	for _, m := range messages {
		if m.MatchIndex.Known && m.answers != nil && m.answers.hasPrev() {
			t.add(m.MatchIndex.N-m.answers.end().index, 1)
		}
	}
	c := convention{kind: raftmsg.AppendReply, field: "matchIndex", offset: t.likeliest()}
	if len(t) == 0 {
		c.others = []int64{1}
	}
	return c
}

// distrustMatch removes matchIndex from the replies that name no request, if the other replies show
// that it is not always the end of the request.
func distrustMatch(messages []*message) {
	differs := func(m *message) bool {
		return m.MatchIndex.Known && m.answers != nil && m.answers.hasPrev() &&
			m.MatchIndex.N != m.answers.end().index
	}
	if !slices.ContainsFunc(messages, differs) {
		return
	}
	for _, m := range messages {
		if !m.InReplyTo.Known {
			m.MatchIndex = raftmsg.Number{}
		}
	}
}
