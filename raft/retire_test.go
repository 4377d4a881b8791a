package raft

import (
	"testing"
	"time"
)

// A leader and the follower that it would pick retire together. Whichever is first, another node
// leads in the next term, within a few round trips.
func TestRetiringNodeIsNotTheTarget(t *testing.T) {
	for head := -2 * delay; head <= 2*delay; head += delay / 2 {
		c := newCluster(t, 5, 5, Settings{})
		c.run(time.Second)
		first, second := NodeID("n2"), NodeID("n1")
		if head < 0 {
			first, second = second, first
		}
		ends := []func() (Outcome, bool){c.change(first, time.Second, Retire)}
		c.run(head.Abs())
		wantTerm := c.nodes["n2"].Status().Term + 1 // n2 may be a candidate already
		ends = append(ends, c.change(second, time.Second, Retire))
		took := c.until("another node leads", func() bool { return c.leader("n1", "n2") != "" })
		if term := c.nodes["n3"].Status().Term; term != wantTerm || took > 12*delay {
			t.Errorf("n2 is %v ahead: term %d after %v, want term %d", head, term, took, wantTerm)
		}
		for _, end := range ends {
			c.want("the retirement", nil, end)
		}
	}
}

// The node's first announcement is lost, so the leader learns of it from the reply to TimeoutNow.
func TestRetiringNodeRefusesTimeoutNow(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.run(time.Second)
	c.cut[[2]NodeID{"n2", "n1"}] = true
	c.change("n2", time.Second, Retire)
	c.change("n1", time.Second, Lead)
	c.partition()
	if took := c.until("n3 leads", func() bool { return c.leads("n3") }); took > 6*delay {
		t.Errorf("n3 leads after %v", took)
	}
	c.want("a transfer to n2", ErrUnreachable, c.change("n3", time.Second, Lead, "n2"))
	c.start("n2")
	c.run(time.Second)
	c.want("a transfer to n2 after its restart", nil, c.change("n3", time.Second, Lead, "n2"))
}

// A node that is killed does not announce its shutdown, but its connection ends.
func TestTransferToANodeThatHasExited(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.run(time.Second)
	c.partition("n2")
	c.change("n1", time.Second, Lead)
	c.run(2 * delay)
	c.do("n1", func(n *Node) { n.Lost(c.now, "n2") })
	if took := c.until("n3 leads", func() bool { return c.leads("n3") }); took > 6*delay {
		t.Errorf("n3 leads after %v", took)
	}
}

func TestRetiringNodeDoesNotCampaign(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.run(time.Second)
	c.want("the retirement", nil, c.change("n2", time.Second, Retire))
	c.partition("n1")
	c.do("n2", func(n *Node) { n.Lost(c.now, "n1") })
	c.do("n3", func(n *Node) { n.Lost(c.now, "n1") })
	took := c.until("n3 leads with the vote of n2", func() bool { return c.leads("n3") })
	if term := c.nodes["n3"].Status().Term; term != 2 || took > 6*delay {
		t.Errorf("n3 leads in term %d after %v", term, took)
	}
}

func TestRetirementDuringAPreVote(t *testing.T) {
	s := newSolo(t, "n2", "n1 n2 n3", Settings{})
	wantSentTo[PreVoteRequest](t, "at the timeout", s.wait(soloTimeout), "n1", "n3")
	retirement := s.change(Retire)
	if sent := s.flush(); len(sent) > 0 {
		t.Errorf("a node without a leader announces %+v", sent)
	}
	s.wantOutcome("the retirement", retirement, nil)
	s.grantPreVotes()
	s.wantRole("with all pre-votes", Follower)
	s.wait(soloTimeout)
	s.wantRole("at the next timeout", Follower)
}
