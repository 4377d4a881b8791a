package raft

import (
	"math"
	"testing"
	"time"

	"maelraft/raft/core"
)

// A read takes one round trip, at followers too, and nothing is written to a disk.
func TestRead(t *testing.T) {
	for _, id := range []NodeID{"n1", "n2"} {
		c := newCluster(t, 5, 5, Settings{})
		last := c.nodes["n1"].Status().Last
		if took := c.want("a read", nil, c.read(id, time.Second)); took > 2*delay+time.Millisecond {
			t.Errorf("a read at %s takes %v", id, took)
		}
		if c.nodes["n1"].Status().Last != last {
			t.Error("the log grows")
		}
	}
}

// A read at a follower does not wait for commands in flight, and does not need the leader.
func TestReadWithoutLeader(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	for range 10 {
		c.propose("n1", "a", time.Second)
		c.run(time.Millisecond)
		if took := c.want("a read", nil, c.read("n2", time.Second)); took > 2*delay+time.Millisecond {
			t.Errorf("a read beside a command takes %v", took)
		}
	}
	c.partition("n1")
	c.want("a read without n1", nil, c.read("n2", 5*delay))
}

// A node that did not reply is not asked first for the next read.
func TestReadWithoutSomeFollowers(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.want("a read with all", nil, c.read("n4", time.Second))
	c.partition("n2", "n3")
	c.result(c.read("n4", time.Second))
	if took := c.want("another read", nil, c.read("n4", time.Second)); took > 2*delay+time.Millisecond {
		t.Errorf("another read takes %v", took)
	}
}

// With two of five nodes cut off, a read needs the leader's reply, which may name an entry that is
// still in flight. The read then waits for its commit, and not for the next heartbeat.
func TestReadLearnsOfCommitAtOnce(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.partition("n2", "n3")
	c.run(time.Second)
	for range 3 { // n4 finds out which nodes reply
		c.result(c.read("n4", time.Second))
	}
	for range 10 {
		read := c.read("n4", time.Second)
		c.run(delay / 2)
		c.propose("n1", "a", time.Second)
		if took := c.want("a read", nil, read); took > 3*delay+time.Millisecond {
			t.Errorf("the read ends %v after the command was proposed", took)
		}
	}
}

// A deposed leader that does not know of its successor serves no reads.
func TestStaleLeader(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.partition("n1", "n2")
	c.until("another leader", func() bool { return c.leader("n1") != "" })
	for _, id := range []NodeID{"n1", "n2"} {
		c.want("a read at "+string(id), ErrUnavailable, c.read(id, 100*time.Millisecond))
	}
}

// A read that starts after a command has completed sees that command, whichever nodes receive the
// two. So a node waits until it has applied the log up to the read index.
func TestReadSeesWhatWasAnswered(t *testing.T) {
	for _, writer := range []NodeID{"n1", "n2", "n3"} {
		for _, reader := range []NodeID{"n1", "n2", "n3"} {
			c := newCluster(t, 3, 3, Settings{})
			for range 20 {
				c.want("a write", nil, c.propose(writer, "a", time.Second))
				known := len(c.machine[writer])
				c.want("a read", nil, c.read(reader, time.Second))
				if got := len(c.machine[reader]); got < known {
					t.Fatalf("written at %s, read at %s: %d of %d commands", writer, reader, got, known)
				}
			}
		}
	}
}

// A new leader does not know what is committed until it has committed an entry of its own term
// (§8). Without early commit, it reports no read index until then.
func TestReadAtNewLeader(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
	c.partition("n1")
	c.until("another leader", func() bool { return c.leader("n1") != "" })
	leader := c.leader("n1")
	other := map[NodeID]NodeID{"n2": "n3", "n3": "n2"}[leader]
	asks := func() ReadReply {
		c.inject(other, leader, c.nodes[leader].Status().Term, ReadRequest{Round: 7})
		return last[ReadReply](c, leader)
	}
	if r := asks(); r.Index > 0 {
		t.Errorf("the new leader reports read index %d before its no-op is committed", r.Index)
	}
	c.run(3 * delay)
	if r := asks(); r.Index == 0 {
		t.Error("the leader reports no read index after its no-op is committed")
	}
}

// A reply counts only in the term of its request, and each node counts once.
func TestOldAnswersToReads(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.partition("n1")
	end := c.read("n1", 150*time.Millisecond)
	for range 3 {
		c.inject("n2", "n1", c.nodes["n1"].Status().Term, ReadReply{Round: 1})
	}
	c.want("one node, three times", ErrUnavailable, end)
}

// A read request is retried if its messages are lost.
func TestLostRead(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.cut[[2]NodeID{"n2", "n1"}], c.cut[[2]NodeID{"n2", "n3"}] = true, true
	end := c.read("n2", 5*time.Second)
	c.cut = map[[2]NodeID]bool{}
	c.want("a read", nil, end)
}

// Replies may name entries that are not committed yet. The wait for those has its own timeout,
// after which the other voters may still form a quorum with shorter logs.
func TestReadIsNotRetriedForItsCommit(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	r := c.nodes["n4"].r
	read := c.read("n4", time.Second)
	c.network = nil
	timeout := r.pacing.replyTimeout()
	c.run(timeout / 2)
	for _, from := range []NodeID{"n2", "n3"} {
		c.inject(from, "n4", r.Term, ReadReply{Round: r.reads.last, Index: r.Log.Last() + 1})
	}
	before := c.sent["raft.ReadRequest"]
	took := c.until("a retry", func() bool { return c.sent["raft.ReadRequest"] > before })
	if took < timeout*3/4 || took > timeout*5/4 {
		t.Errorf("the retry comes %v after the quorum, with a timeout of %v", took, timeout)
	}
	c.want("the read", nil, read)
}

// A reply to a later read round also counts for all earlier rounds.
func TestLaterReadReplyCoversEarlierRounds(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.run(time.Second)
	lost := c.read("n2", time.Second)
	c.network = nil
	c.want("a later read", nil, c.read("n2", time.Second))
	if o, ended := lost(); !ended || o.Err != nil {
		t.Errorf("the one before has ended: %v, %v", ended, o.Err)
	}
}

// A read's quorum is counted in the configuration at the read index. Here n2 has been removed
// without knowing it, and follows a deposed leader. Together they are a majority of the old voters,
// but must not serve the read.
func TestReadByOldConfiguration(t *testing.T) {
	c := newCluster(t, 5, 3, Settings{})
	c.partition("n2")
	c.want("other voters", nil, c.change("n1", 10*time.Second, Replace, "n1", "n4", "n5"))
	c.partition("n1", "n2", "n3")
	c.until("n4 or n5 leads", func() bool { return c.leader("n1") != "" })
	known := c.propose(c.leader("n1"), "a", time.Second)
	c.want("a command", nil, known)
	end := c.read("n2", time.Second)
	if _, err := c.result(end); err == nil {
		t.Error("a removed node answers from an old state")
	}
}

// A restarted node does not know its commit index. The new voters may report no more than it has
// applied, but they were not voters at that index, and the old voters have committed more.
func TestReadByNewConfiguration(t *testing.T) {
	c := newCluster(t, 5, 3, Settings{})
	c.want("other voters", nil, c.change("n1", 10*time.Second, Replace, "n3", "n4", "n5"))
	c.partition("n3")
	c.start("n3")
	c.inject("n1", "n3", 1, core.AppendRequest{Commit: 1})
	c.inject("n1", "n3", 1, core.AppendRequest{PrevIndex: 1, PrevTerm: 1, Commit: 1})
	var round uint64
	c.watch = func(m Message) {
		if request, ok := m.Body.(ReadRequest); ok {
			round = request.Round
		}
	}
	end := c.read("n3", 50*time.Millisecond)
	for _, id := range []NodeID{"n4", "n5"} {
		c.inject(id, "n3", 1, ReadReply{Round: round, Index: 1})
	}
	c.want("a read", ErrUnavailable, end)
}

// A no-op change still appends a configuration. Reads do not wait for it.
func TestReadDuringNoOpChanges(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
	for range 20 {
		for _, id := range c.ids {
			c.change(id, time.Second, AddVoter, "n2")
			c.change(id, time.Second, Replace, c.ids...)
			c.run(time.Millisecond)
		}
		if took := c.want("a read", nil, c.read("n2", time.Second)); took > 2*delay+time.Millisecond {
			t.Errorf("a read beside changes takes %v", took)
		}
	}
}

// Delayed replies to a read of an earlier incarnation do not count for a new read.
func TestReadRepliesToEarlierIncarnation(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{NoThrift: true})
	var late []Message
	c.watch = func(m Message) {
		if _, ok := m.Body.(ReadReply); ok && m.To == "n2" {
			late = append(late, m)
		}
	}
	c.want("a read", nil, c.read("n2", time.Second))
	c.run(50 * time.Millisecond)
	c.watch = nil
	c.start("n2")
	c.run(100 * time.Millisecond)
	c.partition("n1", "n2")
	c.until("another leader", func() bool { return c.leader("n1", "n2") != "" })
	c.want("a command", nil, c.propose(c.leader("n1", "n2"), "b", time.Second))
	end := c.read("n2", 15*time.Millisecond)
	for _, m := range late {
		c.do("n2", func(n *Node) { _ = n.Step(c.now, m) })
	}
	c.want("a read that would miss the command", ErrUnavailable, end)
}

// A voter that was removed and made a witness during a partition still has its old state. It must
// not serve reads from that state.
func TestReadAtFormerVoter(t *testing.T) {
	c := newCluster(t, 4, 4, Settings{})
	c.partition("n4")
	c.want("a removal", nil, c.change("n1", 5*time.Second, Remove, "n4"))
	c.want("a command", nil, c.propose("n1", "a", time.Second))
	c.change("n1", 5*time.Second, AddWitness, "n4")
	c.run(300 * time.Millisecond)
	end := c.read("n4", time.Second)
	c.partition()
	c.want("a read", ErrNotServing, end)
}

// A read that would expire before its retry does not rely on the preferred voters alone.
func TestUrgentReadAsksAllVoters(t *testing.T) {
	for _, dead := range []NodeID{"n2", "n3"} {
		c := newCluster(t, 3, 3, Settings{})
		c.partition(dead)
		c.want("a read without "+string(dead), nil, c.read("n1", 3*delay))
	}
}

// A new leader confirms its term while it commits its no-op, and serves no read before that.
func TestReadOverlapsTheFirstCommit(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.partition("n1")
	c.until("another node leads", func() bool { return c.leader("n1") != "" })
	if took := c.want("a read", nil, c.read(c.leader("n1"), time.Second)); took > oneTrip {
		t.Errorf("the read took %v", took)
	}
}

// Logs that end in an earlier term name no index, so their replies alone must not complete a read.
func TestReadWaitsForTheFirstCommit(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.partition("n3")
	c.want("a command", nil, c.propose("n1", "a", time.Second))
	c.inject("n2", "n3", 2, core.AppendRequest{PrevIndex: 3, PrevTerm: 2})
	read := c.read("n3", time.Second)
	c.inject("n1", "n3", 2, ReadReply{Round: c.nodes["n3"].r.reads.last})
	c.want("a read at a node that lacks the command", ErrUnavailable, read)
}

// The retries of an isolated node do not multiply with its pending reads.
func TestReadsShareTheirRetries(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.partition("n3")
	for range 100 {
		c.read("n3", 5*time.Second)
		c.run(time.Millisecond)
	}
	c.run(5 * time.Second)
	if sent := c.sent["raft.ReadRequest"]; sent > 1000 {
		t.Errorf("%d requests for 100 reads", sent)
	}
}

// A round that has not been sent has the term zero, and so has a new node.
func TestReadReplyBeforeTheFirstTerm(t *testing.T) {
	s := newSolo(t, "n2", "n1 n2 n3", Settings{})
	s.disk = Saved{}
	s.restart()
	read := s.read()
	s.receive("n1", ReadReply{Round: math.MaxUint64})
	s.wantPending("a read with a reply that it has not asked for", read)
}

// startRead submits a read, and returns the number of its round too.
func (s *solo) startRead() (Ticket, uint64) {
	s.Helper()
	return s.read(), firstSent[ReadRequest](s.T, s.flush()).Round
}

// No quorum of an uncommitted configuration confirms a read, whichever half of it has changed.
func TestReadWaitsForNewVoters(t *testing.T) {
	for from, to := range map[string]string{
		"n1 n2 n3, outgoing n1 n4 n5": "n1 n2 n3",
		"n1 n2 n3":                    "n1 n2, outgoing n1 n2 n3",
		"n1 n2 n3 n4":                 "n1 n2 n3", // by a leader that follows thesis §4.1
	} {
		s := soloFollower(t, from, Settings{NoEarlyCommit: true})
		s.receive("n1", s.nextConfig(to))
		read, round := s.startRead()
		s.receive("n1", ReadReply{Round: round, Index: 2})
		s.wantPending("a read during the change from "+from, read)
		s.receive("n1", s.commitAll())
		s.wantOutcome("a read after the change from "+from, read, nil)
	}
}

func TestReadNeedsRepliesFromAfterItsStart(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	first, round := s.startRead()
	second := s.read()
	s.receiveIn(1, "n3", ReadReply{Round: round})
	s.wantPending("a read with a reply of an earlier term", first)
	s.receive("n3", ReadReply{Round: round, Index: 2})
	s.wantOutcome("the first read", first, nil)
	s.wantPending("a read that has started after the request", second)
}

func TestReadAsksNoLearner(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3, learners n4", Settings{NoThrift: true})
	s.read()
	wantSentTo[ReadRequest](t, "at first", s.flush(), "n1", "n3")
	wantSentTo[ReadRequest](t, "in a retry", s.waitForReplies(), "n1", "n3")
}

// Under load, each later reply names a later index, and the read would never finish.
func TestReadKeepsItsFirstIndex(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	first, round := s.startRead()
	second, later := s.startRead()
	s.receive("n1", ReadReply{Round: round, Index: 3})
	s.receive("n1", ReadReply{Round: later, Index: 4})
	s.wantPending("a read of index 3, too early", first)
	s.receive("n1", s.nextEntry("n1"))
	s.wantOutcome("a read of index 3", first, nil)
	s.wantPending("a read of index 4", second)
}

// Without early commit, the leader's index is needed, and those of the other nodes do not matter.
func TestReadByTheLeadersIndex(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{NoEarlyCommit: true})
	read, round := s.startRead()
	s.receive("n3", ReadReply{Round: round, Index: 2})
	s.wantPending("a read without the leader", read)

	s.receive("n1", s.nextEntry("n1"))
	read, round = s.startRead()
	s.receive("n1", ReadReply{Round: round, Index: 2})
	s.wantOutcome("a read beside an uncommitted entry", read, nil)
}

func TestIndexesOfAReadReply(t *testing.T) {
	want := func(who string, s *solo, want ReadReply) {
		t.Helper()
		if got := firstSent[ReadReply](t, s.receive("n3", ReadRequest{})); got != want {
			t.Errorf("%s replies %+v, want %+v", who, got, want)
		}
	}
	for isOff, index := range map[bool]Index{false: 3, true: 2} {
		s := soloLeader(t, "n1 n2 n3", Settings{NoEarlyCommit: isOff})
		s.propose()
		s.flush()
		want("a leader", s, ReadReply{Index: index, Commit: 2})
	}
	s := soloFollower(t, "n1 n2 n3", Settings{NoEarlyCommit: true})
	s.receive("n1", s.nextEntry("n1"))
	want("a follower", s, ReadReply{Index: 3})
	s.receiveIn(3, "n1", core.AppendRequest{})
	want("a follower without an entry of the term", s, ReadReply{})
}

func TestReadReplyCommitsOnlyTheLeadersLog(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{NoEarlyCommit: true})
	s.receive("n1", s.nextEntry("n1"))
	for _, test := range []struct{ commit, want Index }{{0, 2}, {2, 2}, {4, 3}} {
		s.receive("n1", ReadReply{Index: test.commit, Commit: test.commit})
		s.wantCommit("with the leader's log", test.want)
	}
	s = newSolo(t, "n2", "n1 n2 n3", Settings{}, Entry{Index: 2, Term: 1})
	s.receiveIn(2, "n1", ReadReply{Index: 2, Commit: 2})
	s.wantCommit("with a stale tail", 1)
}

func TestMinorityOfRepliesPostponesNoRetry(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3 n4 n5", Settings{NoThrift: true})
	_, round := s.startRead()
	pause := s.node.r.pacing.replyTimeout() * 2 / 3
	s.wait(pause)
	s.receive("n1", ReadReply{Round: round, Index: 2})
	wantSentTo[ReadRequest](t, "the retry", s.wait(pause), "n3", "n4", "n5")
}

// A new node has applied all of term 0, which says nothing about the cluster.
func TestNewNodeServesNoRead(t *testing.T) {
	s := newSolo(t, "n1", "n1 n2 n3", Settings{})
	s.disk = Saved{}
	s.restart()
	read := s.read()
	s.now += soloTimeout
	wantSentTo[ReadRequest](t, "in term 0", s.flush())
	s.wantPending("a read in term 0", read)
}

// A round that has not been sent lacks even the node's own reply, so a retry must not repeat it.
func TestRetryLeavesANewRoundAlone(t *testing.T) {
	s := soloFollower(t, "n1 n2", Settings{})
	s.read()
	s.flush()
	s.read()
	wantSentTo[ReadRequest](t, "the retry and the new round", s.waitForReplies(), "n1", "n1")
}
