package search

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/raft/raftmsg"
)

func TestLeadersFollowTheKindsOfMessages(t *testing.T) {
	l := newLeaders()
	for i, step := range []struct {
		node           string
		kind           raftmsg.Kind
		term           int64
		isElected      bool
		latest, active string
	}{
		{"a", raftmsg.RequestVote, 1, false, "", ""},
		{"a", raftmsg.AppendEntries, 1, true, "a", "a"},
		{"a", raftmsg.AppendEntries, 1, false, "a", "a"},
		{"b", raftmsg.AppendEntries, 3, true, "b", "ab"},
		{"c", raftmsg.AppendEntries, 2, true, "b", "abc"}, // its votes came late
		{"a", raftmsg.PreVoteReply, 4, false, "b", "abc"},
		{"a", raftmsg.AppendReply, 3, false, "b", "bc"},
		{"a", raftmsg.InstallSnapshot, 4, true, "a", "abc"},
	} {
		m := &raftmsg.Message{Kind: step.kind, Term: step.term, Type: "append_entries"}
		isElected := l.observe(step.node, m)
		active := strings.Join(slices.Sorted(maps.Keys(l.active)), "")
		if isElected != step.isElected || l.latest != step.latest || active != step.active {
			t.Fatalf("step %d: got %t, %q and %q, want %+v", i, isElected, l.latest, active, step)
		}
	}
	if l.predecessor != "b" {
		t.Errorf("the predecessor is %q, want b", l.predecessor)
	}
}
