package raft

import (
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

// A follower learns that its own command is committed no later than the leader does. It has to wait
// for the leader's commit index only with leases, or without early commit if the two are not a
// majority.
func TestEarlyCommit(t *testing.T) {
	for _, test := range []struct {
		nodes    int
		settings Settings
		delays   time.Duration
	}{
		{3, Settings{}, 2},
		{3, Settings{NoEarlyCommit: true}, 2},
		{3, Settings{Leases: true}, 4},
		{5, Settings{}, 3},
		{5, Settings{NoEarlyCommit: true}, 4},
	} {
		c := newCluster(t, test.nodes, test.nodes, test.settings)
		took := c.want("a command", nil, c.propose("n2", "a", time.Second))
		if took != test.delays*delay {
			t.Errorf("%d nodes, %+v: a command took %v", test.nodes, test.settings, took)
		}
	}
}

// If a follower has committed an entry because the leader reported it as synced, a read at any node
// sees that entry, even if the leader no longer receives messages from that follower.
func TestReadsSeeWhatOthersHaveCommitted(t *testing.T) {
	for _, at := range []NodeID{"n1", "n3"} {
		c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
		done := c.propose("n2", "a", time.Second)
		c.run(delay)
		c.cut[[2]NodeID{"n2", "n1"}] = true
		c.want("a command", nil, done)
		if index := c.nodes["n2"].Status().Commit; c.nodes["n1"].Status().Commit >= index {
			t.Fatal("the leader has committed the entry too")
		}
		// n3 confirms the term, but its acknowledgements are lost: the leader still cannot commit.
		c.network = nil
		c.watch = func(m Message) {
			_, acknowledges := m.Body.(core.AppendReply)
			c.cut[[2]NodeID{"n3", "n1"}] = acknowledges
		}
		_, err := c.result(c.read(at, 80*time.Millisecond))
		if err == nil && !slices.Contains(c.machine[at], "a") {
			t.Errorf("a read at %s misses a write that the leader has not committed", at)
		}
		c.watch, c.cut[[2]NodeID{"n3", "n1"}] = nil, false
		c.want("a read at "+string(at), nil, c.read(at, time.Second))
		if !slices.Contains(c.machine[at], "a") {
			t.Errorf("a read at %s misses the write", at)
		}
	}
}

// A former leader that restarts with other settings does not change early commit for its old term.
func TestSettingsOfAFormerLeader(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
	c.inject("n1", "n2", 1, ReadRequest{Round: 1}) // this message has EarlyCommit set
	if c.nodes["n2"].r.earlyCommit.isOn {
		t.Error("n2 counts a copy that need not be on disk")
	}
}

// Without early commit, a leader sends entries while it syncs them. With early commit, followers
// count its copy, so it syncs first.
func TestAppendsBeforeTheSync(t *testing.T) {
	for _, alone := range []bool{false, true} {
		c := newCluster(t, 3, 3, Settings{NoEarlyCommit: alone})
		n1 := c.nodes["n1"]
		n1.Propose(c.now, []byte("a"), c.now+time.Second)
		if b := n1.Take(c.now); len(b.Messages) == 0 || b.SendFirst != alone {
			t.Errorf("NoEarlyCommit %v: SendFirst is %v", alone, b.SendFirst)
		}
	}
}

// A follower counts its own copy of an entry only when that is on disk.
func TestEarlyCommitAfterTheSync(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	i := c.nodes["n2"].Status().Last + 1
	e := Entry{Index: i, Term: 1, Command: []byte("x"), Request: core.RequestID{Node: "n2", Seq: 1}}
	c.do("n2", func(n *Node) {
		_ = n.Step(c.now, Message{Message: core.Message{From: "n1", To: "n2", Term: 1, Body: core.AppendRequest{PrevIndex: i - 1, PrevTerm: 1, Entries: []Entry{e}}}, EarlyCommit: true})
		_ = n.Step(c.now, Message{Message: core.Message{From: "n3", To: "n2", Term: 1, Body: core.AppendReply{Success: true, Match: i}}})
		if n.Status().Commit == i {
			t.Error("the entry is committed before the sync")
		}
	})
	if c.nodes["n2"].Status().Commit != i {
		t.Error("the entry is not committed after the sync")
	}
}

// An acknowledgement from an earlier term says nothing about the current leader's log.
func TestOldAcknowledgement(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.do("n2", func(n *Node) {
		_ = n.Step(c.now, Message{Message: core.Message{From: "n5", To: "n2", Term: 0, Body: core.AppendReply{Success: true, Match: 100}}})
	})
	if c.nodes["n2"].r.earlyCommit.match["n5"] == 100 {
		t.Error("the stale acknowledgement was counted")
	}
}

// A follower acknowledges to proposers only entries that it has from the current leader.
func TestAcknowledgeLeadersLog(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.partition("n2")
	end := c.nodes["n2"].Status().Last
	e := Entry{Index: end + 1, Term: 1, Command: []byte("x"), Request: core.RequestID{Node: "n4", Seq: 1}}
	c.inject("n1", "n2", 1, core.AppendRequest{PrevIndex: end, PrevTerm: 1, Entries: []Entry{e}})
	c.inject("n5", "n2", 1, core.AppendReply{Success: true, Match: end + 1})
	c.watch = func(m Message) {
		if _, ok := m.Body.(core.AppendReply); ok && m.To == "n4" {
			t.Error("n2 acknowledged an entry that this leader may not have")
		}
	}
	c.inject("n3", "n2", 2, core.AppendRequest{PrevIndex: end, PrevTerm: 1})
	if match := c.nodes["n2"].r.earlyCommit.match; len(match) > 0 {
		t.Errorf("acknowledgements of the old term still count: %v", match)
	}
}
