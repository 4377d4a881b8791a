package raft

import (
	"testing"
	"time"

	"maelraft/raft/core"
)

// deafen cuts all links to a node, and none from it.
func (c *cluster) deafen(deaf NodeID) {
	for _, id := range c.ids {
		c.cut[[2]NodeID{id, deaf}] = true
	}
}

// The followers of a leader that hears nothing wait neither for their timeouts nor for the end of
// their promises.
func TestDeafLeaderNamesASuccessor(t *testing.T) {
	for _, size := range []int{3, 4, 5} {
		for _, leases := range []bool{false, true} {
			c := newCluster(t, size, size, Settings{Leases: leases})
			c.deafen("n1")
			c.until("n1 steps down", func() bool {
				c.propose("n1", "a", time.Second)
				return !c.leads("n1")
			})
			took := c.until("another node leads", func() bool { return c.leader("n1") != "" })
			if orders := c.sent["raft.TimeoutNow"]; took > 3*delay || orders != 1 {
				t.Errorf("%d nodes, leases %t: %d orders, and the election took %v",
					size, leases, orders, took)
			}
		}
	}
}

// The leader steps down in the middle of its lease, so a read that it gets next must not be served.
func TestLeaseEndsBeforeTheSuccessorIsNamed(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3", Settings{Leases: true})
	s.node.r.lease.until["n2"] = time.Hour
	served := s.read()
	s.flush()
	s.wantOutcome("a read under the lease", served, nil)

	late := s.read()
	wantSentTo[TimeoutNow](t, "at the step-down", s.wait(time.Second), "n2")
	s.wantPending("a read in the batch of the step-down", late)
}

// A late or repeated order does not disturb a later leader, whose lease rests on the same promises.
func TestLateOrderStartsNoElection(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{Leases: true})
	c.deafen("n1")
	c.until("another node leads", func() bool { return c.leader("n1") != "" })
	c.run(time.Second)
	leader := c.leader("n1")
	for _, id := range c.ids[1:] {
		c.inject("n1", id, 1, TimeoutNow{LostQuorum: true})
		if term := c.nodes[id].Status().Term; term != 2 {
			t.Errorf("%s is in term %d", id, term)
		}
	}
	if took := c.want("a read", nil, c.read(leader, time.Second)); took > 0 {
		t.Errorf("a read under the lease takes %v", took)
	}
}

// A node that has missed an election obeys a late order. It campaigns in the term of the new leader,
// whose voters have no second vote.
func TestLateOrderWinsNoElection(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{Leases: true})
	c.partition("n1", "n2")
	c.until("another node leads", func() bool { return c.leader("n1") != "" })
	c.run(time.Second)
	leader := c.leader("n1")
	c.partition()
	c.inject("n1", "n2", 1, TimeoutNow{LostQuorum: true})
	if role := c.nodes["n2"].Status().Role; role != Candidate {
		t.Fatalf("n2 is a %s", role)
	}
	c.run(time.Second)
	if s := c.nodes["n2"].Status(); s.Term != 2 || s.Leader != leader {
		t.Errorf("n2 follows %q in term %d, want %s in term 2", s.Leader, s.Term, leader)
	}
}

// The sender of an order may lead again when the order arrives, and has a new lease then.
func TestLateOrderOfTheCurrentLeaderIsIgnored(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{Leases: true})
	old := s.node.Status().Term
	s.receiveIn(old+1, "n1", core.AppendRequest{})
	s.receiveIn(old, "n1", TimeoutNow{LostQuorum: true})
	s.wantRole("after an order of an earlier term", Follower)
}

// A sole voter wins at once. Its appends must not carry the flags of a candidate for a whole term.
func TestSoleSuccessorForgetsTheOrder(t *testing.T) {
	s := soloFollower(t, "n1 n2", Settings{})
	s.receive("n1", s.nextConfig("n2, learners n1"))
	sent := s.receive("n1", TimeoutNow{LostQuorum: true})
	s.wantRole("after the order", Leader)
	if len(sent) == 0 {
		t.Fatal("the leader sends nothing")
	}
	for _, m := range sent {
		if m.Wanted || m.LostQuorum {
			t.Errorf("the leader sends %+v", m)
		}
	}
}

func TestChoiceOfTheSuccessor(t *testing.T) {
	const three, five = "n1 n2 n3", "n1 n2 n3 n4 n5"
	replyLater := func(id NodeID) func(*solo) {
		return func(s *solo) {
			s.wait(delay)
			s.acknowledge(id)
		}
	}
	for name, c := range map[string]struct {
		config string
		before func(*solo)
		want   []NodeID
	}{
		"the last to reply":  {three, replyLater("n3"), []NodeID{"n3"}},
		"no witness":         {three + ", witnesses n3", replyLater("n3"), []NodeID{"n2"}},
		"no learner":         {three + ", learners n4", replyLater("n4"), []NodeID{"n2"}},
		"no node that exits": {three, func(s *solo) { s.node.Lost(s.now, "n2") }, []NodeID{"n3"}},
		"the longest log": {three, func(s *solo) {
			s.wait(delay)
			s.receive("n2", core.AppendReply{PrevIndex: 2, Match: 1, MatchTerm: 1})
		}, []NodeID{"n3"}},
		"none of the leader's minority": {five, func(s *solo) {
			s.now += time.Second
			s.stepAck("n2")
		}, []NodeID{"n3"}},
		"none if all have exited": {three, func(s *solo) {
			s.node.Lost(s.now, "n2")
			s.node.Lost(s.now, "n3")
		}, nil},
	} {
		s := soloLeader(t, c.config, Settings{})
		c.before(s)
		sent := append(s.wait(0), s.wait(time.Second)...)
		wantSentTo[TimeoutNow](t, name, sent, c.want...)
		s.wantRole(name, Follower)
	}
}

func TestSuccessorSaysWhyItCampaigns(t *testing.T) {
	for _, lostQuorum := range []bool{false, true} {
		s := soloFollower(t, "n1 n2 n3", Settings{})
		sent := s.receive("n1", TimeoutNow{LostQuorum: lostQuorum})
		wantSentTo[core.VoteRequest](t, "after the order", sent, "n1", "n3")
		if m := sent[0]; !m.Wanted || m.LostQuorum != lostQuorum {
			t.Errorf("after an order with LostQuorum %t, the node sends %+v", lostQuorum, m)
		}
	}
}
