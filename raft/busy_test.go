package raft

import (
	"reflect"
	"testing"
	"time"

	"maelraft/raft/core"
	"maelraft/raft/internal/pace"
)

// repeatsUnderLoad submits commands at n2 for 100 ms, some in each millisecond, while the leader's
// round trips vary. It counts the commands that were forwarded again, and appended again at n2.
func (c *cluster) repeatsUnderLoad(perMillisecond int) (forwarded, appended int) {
	var lastSeq uint64
	var lastIndex Index
	c.watch = func(m Message) {
		switch body := m.Body.(type) {
		case ProposeRequest:
			for _, command := range body.Commands {
				if command.Seq <= lastSeq {
					forwarded++
				}
				lastSeq = max(lastSeq, command.Seq)
			}
		case core.AppendRequest:
			for _, e := range body.Entries {
				if m.To != "n2" {
					break
				}
				if e.Index <= lastIndex {
					appended++
				}
				lastIndex = max(lastIndex, e.Index)
			}
		}
	}
	for range 100 {
		c.do("n2", func(n *Node) {
			for range perMillisecond {
				n.Propose(c.now, []byte("a"), c.now+time.Second)
			}
		})
		c.setRoundTrip("n1", 2*delay, 2*delay)
		c.run(time.Millisecond)
	}
	return forwarded, appended
}

// A busy cluster sends each command once, although round trips vary. When the load ends, a lost
// command is repeated with the next one again.
func TestBusyClusterDoesNotRepeat(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	if forwarded, appended := c.repeatsUnderLoad(2); forwarded == 0 || appended > 0 {
		t.Errorf("as the load starts: %d forwarded again, %d appended again", forwarded, appended)
	}
	if forwarded, appended := c.repeatsUnderLoad(2); forwarded > 0 || appended > 0 {
		t.Errorf("under load: %d forwarded again, %d appended again", forwarded, appended)
	}
	c.run(200 * time.Millisecond)
	lost := c.propose("n2", "lost", time.Second)
	c.network = nil
	c.want("the next command", nil, c.propose("n2", "next", 3*delay))
	c.want("the lost command", nil, lost)
}

// Even a busy leader repeats its entries if the network reorders messages.
func TestBusyLeaderRepeatsAfterReordering(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.repeatsUnderLoad(2)
	c.reorder("n1")
	if _, appended := c.repeatsUnderLoad(2); appended == 0 {
		t.Error("no entry was sent again")
	}
}

// A busy node repeats commands for a while after any sign of a lost or reordered message.
func TestBusyNodeRepeatsAfterFault(t *testing.T) {
	for _, fault := range []struct {
		name     string
		from, to NodeID
		body     any
		stamp    Stamp
	}{
		{"overtaken message", "n1", "n2", ReadRequest{}, Stamp{SentAt: 1}},
		{"missing entries", "n1", "n2", core.AppendRequest{PrevIndex: 9999, PrevTerm: 1}, Stamp{}},
		{"rejected entries", "n2", "n1", core.AppendReply{PrevIndex: 1}, Stamp{}},
		{"missing command", "n2", "n1", ProposeRequest{After: 1 << 60}, Stamp{}},
	} {
		c := newCluster(t, 3, 3, Settings{})
		c.repeatsUnderLoad(2)
		r := c.nodes[fault.to].r
		before := r.pacing.NeedsRedundancy(r.Now)
		c.do(fault.to, func(n *Node) {
			m := core.Message{From: fault.from, To: fault.to, Term: 1, Body: fault.body}
			stamped := Message{Message: m, Stamp: fault.stamp, EarlyCommit: true}
			if err := n.Step(c.now, stamped); err != nil {
				t.Errorf("%s: %v", fault.name, err)
			}
		})
		c.repeatsUnderLoad(2)
		after := r.pacing.NeedsRedundancy(r.Now)
		for end := c.now + 2*time.Second; c.now < end; {
			c.repeatsUnderLoad(2)
		}
		if later := r.pacing.NeedsRedundancy(r.Now); before || !after || later {
			t.Errorf("%s: repeats before %t, after %t, later %t", fault.name, before, after, later)
		}
	}
}

// A busy node stamps few of its messages, and still measures the round trip.
func TestBusyNodeStampsFewMessages(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.repeatsUnderLoad(2)
	sent, stamped := 0, 0
	c.watch = func(m Message) {
		if m.From != "n1" || m.To != "n2" {
			return
		}
		if sent++; m.Stamp != (Stamp{}) {
			stamped++
		}
	}
	c.setRoundTrip("n1", 4*delay, 0)
	for range 100 {
		c.propose("n1", "a", time.Second)
		c.propose("n1", "b", time.Second)
		c.run(time.Millisecond)
	}
	if want := 20; sent < 200 || stamped != want { // one in 5 ms
		t.Errorf("%d of %d messages have a stamp, want %d", stamped, sent, want)
	}
	if trip := c.nodes["n1"].Status().RoundTrip.Mean; (trip - 2*delay).Abs() > time.Millisecond {
		t.Errorf("the round trip is estimated at %v", trip)
	}
}

// loadedPacer is told whether the cluster is busy.
type loadedPacer struct {
	pace.Pacer
	isBusy bool
}

func (p loadedPacer) NeedsRedundancy(time.Duration) bool { return !p.isBusy }

// Of the replies in one batch, a busy node sends only those that tell their receiver something new.
func TestBusyNodeDropsSupersededReplies(t *testing.T) {
	read := func(round uint64) any { return ReadReply{Round: maxPing + round} }
	ack := func(match Index) any { return core.AppendReply{Success: true, Match: match} }
	c := newCluster(t, 3, 3, Settings{})
	r := c.nodes["n2"].r
	pacer := r.pacing.Pacer
	for _, v := range []struct {
		name         string
		first, later any
		to           NodeID // the receiver of the later message
		term         Term   // and its term
		isDropped    bool
	}{
		{"more entries", ack(5), ack(6), "n1", 1, true},
		{"fewer entries", ack(5), ack(4), "n1", 1, false},
		{"another node", ack(5), ack(6), "n3", 1, false},
		{"another term", ack(5), ack(6), "n1", 2, false},
		{"before a rejection", ack(5), core.AppendReply{Match: 6}, "n1", 1, false},
		{"a rejection", core.AppendReply{Match: 5}, ack(6), "n1", 1, false},
		{"a later round", read(5), read(6), "n1", 1, true},
		{"an earlier round", read(5), read(4), "n1", 1, false},
		{"a ping", ReadReply{Round: maxPing}, read(6), "n1", 1, false},
		{"another type", read(5), ack(6), "n1", 1, false},
	} {
		for _, isBusy := range []bool{false, true} {
			batch := func() []core.Message {
				return []core.Message{
					{To: "n1", Term: 1, Body: v.first},
					{To: v.to, Term: v.term, Body: v.later},
				}
			}
			want := batch()
			r.pacing.Pacer = loadedPacer{pacer, isBusy}
			if isBusy && v.isDropped {
				want = want[1:]
			}
			r.Outbox = batch()
			var taken Batch
			r.take(&taken)
			var got []core.Message
			for _, m := range taken.Messages {
				got = append(got, m.Message)
			}
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s, busy %t: sent %v", v.name, isBusy, got)
			}
		}
	}
}

// Only an AppendRequest says whether early commit is on, because no receiver reads it elsewhere.
func TestOnlyAppendsCarryEarlyCommit(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.watch = func(m Message) {
		if _, isAppend := m.Body.(core.AppendRequest); m.EarlyCommit != isAppend {
			t.Errorf("%T has EarlyCommit %t", m.Body, m.EarlyCommit)
		}
	}
	c.want("a command", nil, c.propose("n2", "a", time.Second))
	c.want("a read", nil, c.read("n2", time.Second))
}
