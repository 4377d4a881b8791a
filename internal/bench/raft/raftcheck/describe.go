package raftcheck

import (
	"fmt"
	"strings"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
)

// describe returns one line about a message, with Figure 2's names for its fields.
func describe(m *message) string {
	head := fmt.Sprintf("%.3f s  %s -> %s  ", m.time.Seconds(), m.From, m.To)
	if m.Kind == 0 && m.operation != "" {
		return head + m.operation
	}
	if m.Kind == 0 {
		return head + m.Type
	}
	fields := []string{fmt.Sprintf("term %d", m.Term)}
	add := func(name string, n raftmsg.Number) {
		if n.Known {
			fields = append(fields, fmt.Sprintf("%s %d", name, n.N))
		}
	}
	switch m.Kind {
	case raftmsg.RequestVote:
		add("lastLogIndex", m.LastLogIndex)
		add("lastLogTerm", m.LastLogTerm)
	case raftmsg.InstallSnapshot:
		add("lastIncludedIndex", m.LastLogIndex)
		add("lastIncludedTerm", m.LastLogTerm)
	case raftmsg.VoteReply:
		fields = append(fields, fmt.Sprint("voteGranted ", m.Granted))
	case raftmsg.AppendEntries:
		add("prevLogIndex", m.PrevLogIndex)
		add("prevLogTerm", m.PrevLogTerm)
		fields = append(fields, describeEntries(m))
		add("leaderCommit", m.LeaderCommit)
	case raftmsg.AppendReply:
		fields = append(fields, fmt.Sprint("success ", m.Success))
		add("matchIndex", m.MatchIndex)
	}
	if m.offset != 0 {
		fields[len(fields)-1] += fmt.Sprintf(" (the node wrote index %d as %d)",
			m.counted().N, m.counted().N+m.offset)
	}
	return fmt.Sprintf("%s%v: %s", head, m.Kind, strings.Join(fields, ", "))
}

func describeEntries(m *message) string {
	switch len(m.Entries) {
	case 0:
		return "no entries"
	case 1:
		return m.end().String()
	}
	return fmt.Sprintf("%d entries up to %v", len(m.Entries), m.end())
}

// promiseOf names a message that its sender had to remember after a restart.
func promiseOf(m *message) result.Promise {
	what := fmt.Sprint(m.Kind)
	switch {
	case m.Granted:
		what = "its vote"
	case m.Success:
		what = "its acknowledgement"
	}
	text := fmt.Sprintf("%s sent %s to %s at %.3f s, in term %d",
		m.From, what, m.To, m.time.Seconds(), m.Term)
	return result.Promise{At: m.time, Text: text}
}
