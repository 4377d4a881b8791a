package raft

import (
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

// A learner replies to n2 in term 1, and learns in the same batch how far the leader of term 2 has
// synced. n2 must not take that for a sync of its own leader, which has lost n2's last entry.
func TestSyncOfALaterTermCommitsNothing(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{NoEarlyCommit: true, NoThrift: true})
	c.want("the learner", nil, c.change("n1", time.Second, AddLearner, "n4"))
	c.run(time.Second)

	// n1 sends an entry before its sync, and crashes. Only n2 receives it.
	c.nodes["n1"].Propose(c.now, []byte("lost"), c.now+time.Second)
	b := c.nodes["n1"].Take(c.now)
	if !b.SendFirst {
		t.Fatal("the entry waits for the sync")
	}
	c.send(b.Messages[slices.IndexFunc(b.Messages, func(m Message) bool { return m.To == "n2" })])
	c.partition("n2", "n4")
	c.start("n1")

	var request, report Message
	c.watch = func(m Message) {
		if _, ok := m.Body.(PreVoteRequest); ok && m.From == "n2" && m.To == "n4" {
			request = m
		}
		if m.Told > 0 && m.To == "n4" {
			report = m
		}
	}
	for _, id := range []NodeID{"n1", "n3"} {
		c.want("a write in term 2", nil, c.propose(id, "kept", 5*time.Second))
	}
	c.until("both messages exist", func() bool { return request.Body != nil && report.Body != nil })
	c.do("n4", func(n *Node) {
		for _, m := range []Message{request, report} {
			if err := n.Step(c.now, m); err != nil {
				t.Fatal(err)
			}
		}
	})
	if c.run(2 * delay); len(c.machine["n2"]) > 0 {
		t.Errorf("n2 has applied %q, and n1 %q", c.machine["n2"], c.machine["n1"])
	}
}

// The only voter elects itself within one batch. Its former leader would take a request for a
// promise, in a message of the old term, for a promise that extends its own lease.
func TestNewLeaderAsksForNoPromiseInTheOldTerm(t *testing.T) {
	c := newCluster(t, 2, 2, Settings{Leases: true})
	c.change("n1", time.Second, Remove, "n1")
	c.until("n2 is the only voter", func() bool { return !c.nodes["n2"].r.Config.Votes("n1") })
	n, later := c.nodes["n2"], c.now+time.Minute
	ping := core.Message{From: "n1", To: "n2", Term: 1, Body: ReadRequest{}}
	if err := n.Step(c.now, Message{Message: ping}); err != nil {
		t.Fatal(err)
	}
	n.Tick(later)
	if m := n.Take(later).Messages[0]; !c.leads("n2") || m.Term != 1 || m.Promise.For != 0 {
		t.Errorf("n2 is a %s, and sends %+v", n.Status().Role, m)
	}
}

// A leader probes a former witness, and applies its successor's entry in the same batch. A snapshot
// of the new term is invalid in a message of the old one.
func TestProbeOfADeposedLeaderStaysValid(t *testing.T) {
	const config = "n1 n2 n3, witnesses n4"
	s := soloLeader(t, config, Settings{})
	s.change(AddWitness, "n4")
	s.flush()
	s.tick(1)
	next := appendAfter(2, 2, 3)
	next.Commit = 3
	probe := s.receiveIn(3, "n2", next)[0]
	s.wantCommit("under the new leader", 3)
	replies := newSolo(t, "n4", config, Settings{}).deliver(probe)
	wantSentTo[core.AppendReply](t, "after the probe", replies, "n1")
}
