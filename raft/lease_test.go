package raft

import (
	"testing"
	"time"

	"maelraft/raft/core"
)

// While a lease holds, no other node leads, and reads need no messages (thesis §6.4.1).
func TestLease(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{Leases: true})
	if took := c.want("a read", nil, c.read("n1", time.Second)); took > 0 {
		t.Errorf("a read takes %v", took)
	}
	c.partition("n1")
	for c.leader("n1") == "" {
		c.run(time.Millisecond)
		if v := c.nodes["n1"].View(); c.leader("n1") != "" && c.now < v.LeasedUntil {
			t.Fatalf("another leader %v before the lease ends", v.LeasedUntil-c.now)
		}
	}
	c.want("a read after the lease", ErrUnavailable, c.read("n1", 10*time.Millisecond))
}

// The lease expires before the followers' promises do, by the allowed clock drift. A restarted
// follower keeps any promise that it may have made.
func TestPromises(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{Leases: true})
	n1, n2 := c.nodes["n1"].View(), c.nodes["n2"].r
	if margin := n2.lease.boundUntil - n1.LeasedUntil; margin < 20*time.Millisecond {
		t.Errorf("the lease ends %v before the promise", margin)
	}
	c.start("n2")
	c.inject("n3", "n2", 1, PreVoteRequest{7, core.VoteRequest{LastIndex: 99, LastTerm: 1}})
	if m := last[PreVoteReply](c, "n2"); m != (PreVoteReply{BegunAt: 7}) {
		t.Errorf("the restarted follower replied %+v, want a denial", m)
	}
}

// A leader has no lease during a transfer, because the target does not wait for promises to expire.
func TestNoLeaseInATransfer(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{Leases: true})
	c.partition("n2")
	c.do("n1", func(n *Node) {
		if !n.r.lease.isHeld() {
			t.Fatal("there is no lease")
		}
		n.Change(c.now, Change{Kind: Lead, Nodes: []NodeID{"n2"}}, c.now+time.Second)
		n.Take(c.now)
		if n.r.lease.isHeld() {
			t.Error("there still is a lease")
		}
	})
}

// The storage records that a node may have promised before the promise is sent, and records the
// opposite when a cluster has turned leases off and all promises have expired.
func TestLeaseMarker(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	wantFree := func(when string, want bool) {
		t.Helper()
		if got := c.disks["n3"].saved.LeaseFree; got != want {
			t.Errorf("%s: LeaseFree = %v, want %v", when, got, want)
		}
		c.start("n3")
		if bound := c.nodes["n3"].r.lease.binds(c.now); bound == want {
			t.Errorf("%s: bound after a restart = %v", when, bound)
		}
	}
	c.watch = func(m Message) {
		if m.Promise.For > 0 && !c.leads(m.From) && c.disks[m.From].saved.LeaseFree {
			t.Errorf("%s promises while its storage says that it has not", m.From)
		}
	}
	restart := func(leases bool, ids ...NodeID) {
		for _, id := range ids {
			c.config.Leases = leases
			c.start(id)
		}
		c.config.Leases = false
		c.run(3 * time.Second)
	}
	wantFree("before leases are on", true)

	restart(true, "n1", "n2")
	c.want("a transfer", nil, c.change("n1", time.Second, Lead, "n1"))
	c.run(time.Second)
	wantFree("under a leader with leases", false)

	restart(false, "n1", "n2")
	wantFree("after leases are off", true)
}

// A storage that does not record the marker counts as marked, unless it has never seen a leader.
func TestStorageWithoutLeaseMarker(t *testing.T) {
	for term, want := range map[Term]bool{0: false, 1: true} {
		saved := Saved{Term: term}
		n, err := New(Settings{ID: "a", Members: []NodeID{"a"}}, saved, 0)
		if err != nil {
			t.Fatal(err)
		}
		if bound := n.r.lease.binds(maxPromise - 1); bound != want {
			t.Errorf("term %d: bound = %v, want %v", term, bound, want)
		}
	}
}

// receivePromise delivers a leader's request for a promise, or a follower's promise.
func (s *solo) receivePromise(term Term, from NodeID, d time.Duration) []Message {
	s.Helper()
	m := s.message(from, ReadRequest{})
	m.Term, m.Promise = term, Promise{SentAt: s.now, For: d}
	return s.deliver(m)
}

func (s *solo) wantLease(when string, want bool) {
	s.Helper()
	if got := s.now < s.node.View().LeasedUntil; got != want {
		s.Errorf("%s: the node has a lease: %t, want %t", when, got, want)
	}
}

// A promise of an earlier term may be by the clock of an earlier run.
func TestLeaseRestsOnPromisesOfItsTerm(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3", Settings{Leases: true})
	s.receivePromise(1, "n2", time.Second)
	s.wantLease("with a promise of term 1", false)
	s.receivePromise(2, "n2", time.Second)
	s.wantLease("with a promise of term 2", true)
	s.receiveIn(3, "n2", core.StaleReply{})
	s.elect()
	s.wantLease("as the leader of term 4", false)
}

func TestOnlyALeaderWithLeasesHasOne(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3", Settings{})
	s.receivePromise(2, "n2", time.Second)
	s.wantLease("with leases off", false)
	soloFollower(t, "n2", Settings{Leases: true}).wantLease("as the only voter, following", false)
}

// The marker costs a sync, and delays an election after a restart.
func TestFollowerPromisesOnlyWhatItsLeaderAsks(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{Leases: true})
	s.receivePromise(2, "n1", 0)
	s.receivePromise(1, "n1", time.Second)
	s.receivePromise(2, "n3", time.Second)
	if !s.disk.LeaseFree {
		t.Error("the marker is set before the leader has asked for a promise")
	}
	if got := s.receivePromise(2, "n1", time.Hour)[0].Promise.For; got != maxPromise {
		t.Errorf("the promise lasts %v, and after a restart %v", got, maxPromise)
	}
	if s.wait(2 * maxPromise); s.disk.LeaseFree {
		t.Error("the marker is cleared, although the node expects to promise again")
	}
}

func TestShorterPromiseDoesNotEndALongerOne(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	s.receivePromise(2, "n1", maxPromise)
	s.receivePromise(2, "n1", time.Millisecond)
	vote := core.VoteRequest{LastIndex: 2, LastTerm: 2}
	s.wait(maxPromise - 1)
	wantSentTo[core.VoteReply](t, "during the promise", s.receiveIn(3, "n3", vote))
	s.wait(1)
	wantSentTo[core.VoteReply](t, "after the promise", s.receiveIn(3, "n3", vote), "n3")
}

// Other nodes would yield to a pre-vote that no election can follow.
func TestBoundNodeStartsNoPreVote(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	s.receivePromise(2, "n1", maxPromise)
	s.restart()
	wantSentTo[PreVoteRequest](t, "at its timeout", s.wait(soloTimeout))
	s.wantRole("at its timeout", Follower)
	wantSentTo[PreVoteRequest](t, "beside a shorter log", s.receive("n3", PreVoteRequest{}))
	wantSentTo[PreVoteRequest](t, "after the promise", s.wait(maxPromise), "n1", "n3")
}

// A read waits for a change of the voters even under a lease, but asks no peer meanwhile.
func TestLeasedReadDuringAChange(t *testing.T) {
	s := soloLeader(t, "n1 n2, outgoing n1 n2 n3", Settings{Leases: true})
	s.receivePromise(2, "n2", time.Second)
	read := s.read()
	wantSentTo[ReadRequest](t, "at first", s.flush())
	wantSentTo[ReadRequest](t, "when a retry is due", s.waitForReplies())
	s.wantPending("a read during the change", read)
	s.acknowledge("n2")
	s.wantOutcome("a read after the change", read, nil)
}
