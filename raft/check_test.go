package raft

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
)

// A message that no correct node can have sent is refused, and changes nothing.
func TestInvalidMessagesAreRefused(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.want("a command", nil, c.propose("n1", "a", time.Second))
	c.run(time.Second)
	before := c.nodes["n2"].View()
	entry := func(i Index, term Term) []Entry { return []Entry{{Index: i, Term: term}} }
	members := Configuration{Voters: c.ids}
	for what, m := range map[string]core.Message{
		"a second leader of the term":           {From: "n3", Term: 1, Body: core.AppendRequest{}},
		"a gap between entries":                 {From: "n1", Term: 1, Body: core.AppendRequest{PrevIndex: 1, PrevTerm: 1, Entries: entry(3, 1)}},
		"an entry of a future term":             {From: "n1", Term: 1, Body: core.AppendRequest{PrevIndex: 2, PrevTerm: 1, Entries: entry(3, 2)}},
		"a command without a request ID":        {From: "n1", Term: 1, Body: core.AppendRequest{PrevIndex: 2, PrevTerm: 1, Entries: []Entry{{Index: 3, Term: 1, Command: []byte("a")}}}},
		"a chunk that is longer than the state": {From: "n1", Term: 1, Body: InstallSnapshot{Index: 9, Term: 1, Config: members, Size: 1, Data: []byte("ab")}},
		"a snapshot without members":            {From: "n1", Term: 1, Body: InstallSnapshot{Index: 9, Term: 1}},
		"a change without nodes":                {From: "n3", Term: 1, Body: ProposeRequest{Commands: []Command{{Change: &Change{Kind: Remove}}}}},
		"a message to oneself":                  {From: "n2", Term: 1, Body: core.VoteRequest{}},
		"a message without a body":              {From: "n1", Term: 1},
	} {
		m.To = "n2"
		c.do("n2", func(n *Node) {
			if n.Step(c.now, Message{Message: m}) == nil {
				t.Errorf("%s was accepted", what)
			}
		})
	}
	c.inject("n3", "n2", 1, TimeoutNow{}) // TimeoutNow from a node that is not the leader
	sending := &outgoing{Index: 2}
	c.nodes["n1"].r.snapshots.outgoing["n3"] = sending
	if c.inject("n3", "n1", 1, ChunkReply{Index: 2, Received: -1}); sending.received < 0 {
		t.Error("the leader accepted a negative snapshot offset")
	}
	if v := c.nodes["n2"].View(); v.Term != before.Term || v.Applied != before.Applied || len(v.Log) != len(before.Log) {
		t.Errorf("afterward: %+v", v)
	}
}

// Nodes whose terms are far apart converge. They would not if a large term were simply refused.
func TestFarTerms(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.inject("n2", "n3", maxJump, core.StaleReply{})
	c.inject("n2", "n3", 2*maxJump, core.StaleReply{})
	c.inject("n2", "n3", 1<<63, core.StaleReply{})
	c.run(time.Second)
	for _, id := range c.ids {
		if s := c.nodes[id].Status(); s.Leader != c.leader() || s.Term < 3*maxJump || s.Term > 4*maxJump {
			t.Errorf("%s follows %q in term %d", id, s.Leader, s.Term)
		}
	}
}

func TestInvalidAppendsAreRefused(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	after := func(prev Index, term Term, entries ...Entry) core.AppendRequest {
		return core.AppendRequest{PrevIndex: prev, PrevTerm: term, Entries: entries}
	}
	misplaced := Entry{Index: 3, Term: 2, Config: configFromText(4, "n1 n2")}
	for _, test := range []struct {
		want    string
		request core.AppendRequest
	}{
		{"invalid log position", after(0, 1)},
		{"invalid log position", after(5, 0)},
		{"invalid log position", after(5, 3)},
		{"invalid log position", after(maxNumber+1, 2)},
		{"invalid log position", core.AppendRequest{Commit: maxNumber + 1}},
		{"does not follow", after(0, 0, Entry{Index: 1})},
		{"does not follow", after(2, 2, Entry{Index: 3, Term: 1})},
		{"does not follow", after(1, 1, Entry{Index: 2, Term: 2}, Entry{Index: 3, Term: 1})},
		{"configuration with index 4", after(2, 2, misplaced)},
		{"no voters", s.nextConfig("learners n1")},
		{`"n1" twice`, s.nextConfig("n1 n1 n2")},
		{"a learner that votes", s.nextConfig("n1 n2, learners n2")},
		{"no quorum of voters that store", s.nextConfig("n1 n2, witnesses n2")},
	} {
		err := s.node.Step(s.now, s.message("n1", test.request))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: got %v, want an error with %q", test.request, err, test.want)
		}
		if b := s.take(); !b.Empty() {
			t.Fatalf("%+v causes %+v", test.request, b)
		}
	}
}

func TestLeaderRefusesInvalidMessages(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3", Settings{})
	beyond := core.AppendReply{Success: true, Match: 3}
	for what, m := range map[string]core.Message{
		"a message for another node": {From: "n2", To: "n3", Term: 3, Body: core.StaleReply{}},
		"a message without a sender": {To: "n1", Term: 3, Body: core.StaleReply{}},
		"a second leader":            {From: "n2", To: "n1", Term: 2, Body: core.AppendRequest{}},
		"a leader of term 0":         {From: "n2", To: "n1", Body: core.AppendRequest{}},
		"a match beyond the log":     {From: "n2", To: "n1", Term: 2, Body: beyond},
	} {
		if s.node.Step(s.now, Message{Message: m}) == nil {
			t.Errorf("%s was accepted", what)
		}
		s.wantRole("after "+what, Leader)
	}
	// The leader of another term may have a longer log, and so may the leader of a follower.
	s.receiveIn(1, "n2", beyond)
	s.receiveIn(3, "n2", beyond)
	s.wantRole("after a reply of a later term", Follower)
	s.receive("n3", beyond)
}

func TestDamagedSavedStateIsRefused(t *testing.T) {
	for want, saved := range map[string]Saved{
		"snapshot is damaged": {Snapshot: Snapshot{Index: 1, Term: 1}},
		"log is damaged":      {Entries: []Entry{{Index: 2, Term: 1}}},
	} {
		saved.Term = 1
		_, err := New(Settings{ID: "a", Members: []NodeID{"a"}}, saved, 0)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestLargestClusterIsValid(t *testing.T) {
	settings := Settings{ID: "n0"}
	for i := range maxMembers {
		settings.Members = append(settings.Members, NodeID(fmt.Sprint("n", i)))
	}
	if err := settings.Validate(); err != nil {
		t.Error(err)
	}
}
