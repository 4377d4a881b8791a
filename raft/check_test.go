package raft

import (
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
	sending := &outgoing{Snapshot: Snapshot{Index: 2}}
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
