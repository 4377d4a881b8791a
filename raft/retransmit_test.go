package raft

import (
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
	"maelraft/raft/internal/pace"
)

// Chunks that are merely slow are not sent again.
func TestSlowChunksAreSentOnce(t *testing.T) {
	c := newCluster(t, 3, 3, small)
	c.partition("n3")
	c.fill(25)
	c.extra["n3"] = time.Second
	c.partition()
	c.until("n3 has everything", func() bool { return len(c.machine["n3"]) == 25 })
	if got, want := c.sent["raft.InstallSnapshot"], c.state/small.ChunkBytes; got != want {
		t.Errorf("%d chunks were sent, want %d", got, want)
	}
}

// newClusterDroppingChunks returns a cluster in which n3 needs a snapshot, and gets no chunk of it.
func newClusterDroppingChunks(t *testing.T) *cluster {
	c := newCluster(t, 3, 3, small)
	c.partition("n3")
	c.fill(25)
	c.watch = func(m Message) {
		_, isChunk := m.Body.(InstallSnapshot)
		c.cut[[2]NodeID{"n1", "n3"}] = isChunk
	}
	c.partition()
	return c
}

// While a follower replies but takes no chunks, the leader repeats one at a time, with backoff.
func TestDroppedChunksAreRepeatedWithBackoff(t *testing.T) {
	c := newClusterDroppingChunks(t)
	c.run(5 * time.Second)
	if again := c.sent["raft.InstallSnapshot"] - c.state/small.ChunkBytes; again < 3 || again > 10 {
		t.Errorf("%d chunks were sent again in five seconds", again)
	}
	c.watch = nil
	c.partition()
	c.until("n3 has everything", func() bool { return len(c.machine["n3"]) == 25 })
}

// Chunks that wait for the leader's disk are not lost, although a ping would overtake them.
func TestUnreadChunksAreNotRepeated(t *testing.T) {
	c := newClusterDroppingChunks(t)
	transfers := c.nodes["n1"].r.snapshots.outgoing
	c.until("the transfer starts", func() bool { return transfers["n3"] != nil })
	transfers["n3"].reading = 1
	clear(c.sent)
	c.run(5 * time.Second)
	if again := c.sent["raft.InstallSnapshot"]; again > 0 {
		t.Errorf("%d chunks were sent again", again)
	}
}

// A leader that has a large command and cannot commit it yet gets few copies.
func TestUncommittedCommandIsRepeatedWithBackoff(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.watch = func(m Message) {
		request, _ := m.Body.(core.AppendRequest)
		c.cut[[2]NodeID{m.From, m.To}] = len(request.Entries) > 0
	}
	c.propose("n2", strings.Repeat("a", 1e6), time.Minute)
	c.run(10 * time.Second)
	if n := c.sent["raft.ProposeRequest"]; n < 2 || n > 4 {
		t.Errorf("sent %d times in ten seconds", n)
	}
}

// A large command is not sent again if it only takes long to reach the leader, to return as an
// entry, and to be committed.
func TestSlowCommandIsSentOnce(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{MinElectionTimeout: 5 * time.Second})
	c.extra["n3"], c.extra["n4"], c.extra["n5"] = time.Second, time.Second, time.Second
	var queued []Message
	c.cut[[2]NodeID{"n2", "n1"}] = true
	c.watch = func(m Message) {
		if m.From == "n2" && m.To == "n1" {
			queued = append(queued, m)
		}
	}
	end := c.propose("n2", strings.Repeat("a", 5000), time.Minute)
	isPing := func(m Message) bool { request, _ := m.Body.(ReadRequest); return request.Round != 0 }
	c.until("n2 pings", func() bool { return slices.ContainsFunc(queued, isPing) })
	c.watch = nil
	c.partition()
	c.do("n1", func(n *Node) {
		for _, m := range queued {
			_ = n.Step(c.now, m)
		}
	})
	c.want("the command", nil, end)
	if n := c.sent["raft.ProposeRequest"]; n != 1 {
		t.Errorf("it was sent %d times", n)
	}
}

// The backoff toward one leader does not delay the retransmissions to the next.
func TestBackoffEndsWithTheLeader(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.watch = func(m Message) {
		request, _ := m.Body.(ProposeRequest)
		c.cut[[2]NodeID{m.From, m.To}] = m.From == "n2" && len(request.Commands) > 0
	}
	large := strings.Repeat("a", 5000)
	c.propose("n2", large, 3*time.Second)
	c.run(4 * time.Second)
	c.want("a transfer", nil, c.change("n1", time.Second, Lead, "n3"))
	clear(c.sent)
	c.propose("n2", large, time.Second)
	c.run(3 * DefaultMinElectionTimeout)
	if n := c.sent["raft.ProposeRequest"]; n < 2 {
		t.Errorf("the command was sent %d times in three timeouts", n)
	}
}

// The reply to a ping says nothing about reads, which may have started after it was sent.
func TestPingConfirmsNoRead(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.partition("n2")
	end := c.read("n2", time.Second)
	c.inject("n3", "n2", 1, ReadReply{Round: maxPing})
	if _, ended := end(); ended {
		t.Error("the read has ended")
	}
}

// pingingPacer always asks for a ping, with the number of a round of reads.
type pingingPacer struct{ pace.Pacer }

func (pingingPacer) Retry(time.Duration, *pace.Timer, pace.Data) pace.Action {
	return pace.Action{Ping: maxPing + 1}
}

// The node bounds the number of a ping itself, because safety must not depend on the pacer.
func TestPingIsBounded(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	r := c.nodes["n2"].r
	r.pacing.Pacer = pingingPacer{r.pacing.Pacer}
	c.propose("n2", "a", time.Second)
	if ping := last[ReadRequest](c, "n2"); ping.Round == 0 || ping.Round > maxPing {
		t.Errorf("the ping has the number %d", ping.Round)
	}
}

// A read that waits behind the leader's long message does not make the follower miss that leader.
func TestReadDuringLongMessage(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
	c.cut[[2]NodeID{"n1", "n2"}] = true
	c.read("n2", time.Second)
	for range 25 {
		c.do("n2", func(n *Node) { n.Hears(c.now, "n1") })
		c.run(DefaultMinElectionTimeout / 10)
	}
	if s := c.nodes["n2"].Status(); !s.HasLeader || c.sent["raft.PreVoteRequest"] > 0 {
		t.Errorf("n2 has a leader: %t; %d pre-votes", s.HasLeader, c.sent["raft.PreVoteRequest"])
	}
}

// A leader stays while a long message to or from the follower that it needs is in flight.
func TestLongMessageKeepsTheLeader(t *testing.T) {
	for _, link := range [][2]NodeID{{"n1", "n2"}, {"n2", "n1"}} {
		c := newCluster(t, 3, 3, Settings{})
		c.partition("n3")
		c.cut[link] = true
		for range 40 {
			c.do(link[1], func(n *Node) { n.Hears(c.now, link[0]) })
			c.run(50 * time.Millisecond)
		}
		if !c.leads("n1") {
			t.Errorf("n1 has stepped down during a message from %s to %s", link[0], link[1])
		}
	}
}

// A failed node takes no batches, so it must not queue replies.
func TestFailedNodeIgnoresLongMessages(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	n := c.nodes["n2"]
	n.Fail()
	if n.Hears(c.now, "n1"); len(n.r.Outbox) > 0 {
		t.Errorf("it has queued %v", n.r.Outbox)
	}
}

// awaitForwarding lets up to ten seconds pass in which the leader n1 sends only heartbeats and
// replies to pings. It returns the sizes of the next commands that the node forwards.
func (s *solo) awaitForwarding() (sizes []int) {
	term := max(s.node.Status().Term, 1)
	for end := s.now + 10*time.Second; s.now < end && sizes == nil; s.now += 10 * delay {
		s.stepIn(term, "n1", core.AppendRequest{}).node.Tick(s.now)
		b := s.take()
		for _, ping := range bodiesInBatch[ReadRequest](b, "n1") {
			s.stepIn(term, "n1", ReadReply{Round: ping.Round})
		}
		sizes = slices.Concat(forwardedSizes(b)...)
	}
	return sizes
}

// Only a node's own entry of the current term shows that its requests arrive. The request here has
// no bytes, like a change.
func TestLostRequestIsRepeatedBesideUncommittedEntries(t *testing.T) {
	for _, c := range []struct {
		proposer   NodeID
		term       Term
		isRepeated bool
	}{{"n2", 2, false}, {"n2", 1, true}, {"n3", 2, true}} {
		s := soloFrom(t, Settings{}, Saved{})
		m := appendAfter(0, 0, c.term)
		m.Entries[0].Request.Node = c.proposer
		s.proposeBytes(0)
		s.stepIn(2, "n1", m).take()
		if got := s.awaitForwarding(); (len(got) > 0) != c.isRepeated {
			t.Errorf("%+v: the node forwards %v", c, got)
		}
	}
}

// A lost command that has timed out does not count as in flight forever.
func TestExpiredCommandBlocksNoOther(t *testing.T) {
	s := soloFrom(t, Settings{}, Saved{})
	s.node.Propose(s.now, make([]byte, maxInFlight), delay)
	s.awaitForwarding()
	s.proposeBytes(pace.MaxRepeated + 1)
	if got := s.awaitForwarding(); !slices.Equal(got, []int{pace.MaxRepeated + 1}) {
		t.Errorf("the node forwards %v", got)
	}
}

// A command that was sent can no longer fail definitely, so nothing is gained by skipping it.
func TestOldCommandIsRepeatedUnderLoad(t *testing.T) {
	s := soloFrom(t, Settings{}, Saved{})
	s.proposeBytes(maxInFlight / 2)
	s.proposeBytes(1)
	s.awaitForwarding()
	s.now += 40 * time.Second
	if got := s.awaitForwarding(); !slices.Equal(got, []int{maxInFlight / 2, 1}) {
		t.Errorf("the node forwards %v", got)
	}
}

// A retransmission packs the commands anew, and may reach maxInFlight before the last of them. That
// one follows when there is room.
func TestRetransmissionResumesAfterTheLimit(t *testing.T) {
	const third = core.MaxAppendBytes / 3
	s := soloFrom(t, Settings{}, Saved{})
	large := Entry{Command: make([]byte, maxInFlight-3*third)}
	large.Request = s.proposeBytes(len(large.Command))
	s.proposeBytes(2 * third)
	s.awaitForwarding()
	s.proposeBytes(third)
	s.proposeBytes(1)
	if rest, again := s.awaitForwarding(), s.awaitForwarding(); len(rest) != 2 || len(again) != 3 {
		t.Fatalf("the node forwards %v, and then %v", rest, again)
	}
	if got := s.extend(1, large).awaitForwarding(); !slices.Equal(got, []int{1}) {
		t.Errorf("with room again, the node forwards %v", got)
	}
}
