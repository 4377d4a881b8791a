package raft

import (
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
	"maelraft/raft/internal/pace"
)

// A follower adopts its leader's estimate of the round trip, but not once that node campaigns.
func TestRoundTripIsAdoptedOnlyFromALeader(t *testing.T) {
	stamp := Stamp{SentAt: 1, RoundTrip: RoundTrip{Mean: time.Second}}
	for _, c := range []struct {
		term      Term
		body      any
		isAdopted bool
	}{{1, ReadRequest{}, true}, {1, PreVoteRequest{}, false}, {2, core.VoteRequest{}, false}} {
		s := soloFrom(t, Settings{}, Saved{}).extend(1)
		m := core.Message{From: "n1", To: "n2", Term: c.term, Body: c.body}
		err := s.node.Step(s.now, Message{Message: m, Stamp: stamp})
		if got := s.node.Status().RoundTrip; err != nil || (got == stamp.RoundTrip) != c.isAdopted {
			t.Errorf("%T: the estimate is %+v, and the error %v", c.body, got, err)
		}
	}
}

func TestQuietMessageThatHasNoReply(t *testing.T) {
	s := soloFrom(t, Settings{}, committedLog())
	m := core.Message{From: "n1", To: "n2", Term: 2, Body: core.StaleReply{}}
	err := s.node.Step(s.now, Message{Message: m, Quiet: true})
	if b := s.take(); err != nil || !b.Empty() {
		t.Errorf("got %v, and the batch %+v", err, b)
	}
}

// newSparingLeader returns a leader that has just exchanged heartbeats with both followers. It
// spares n3, if the settings allow that.
func newSparingLeader(t *testing.T, settings Settings) *solo {
	t.Helper()
	s := soloLeaderFrom(t, settings, committedLog())
	s.now = 10 * time.Second
	s.stepAck("n1").stepAck("n3").take()
	return s
}

func TestEntriesThatAreNotHeldBack(t *testing.T) {
	for what, c := range map[string]struct {
		size                        int
		noThrift, transfers, isSent bool
	}{
		"a small command":   {size: 1},
		"a large command":   {size: maxHeldBackBytes, isSent: true},
		"with NoThrift":     {size: 1, noThrift: true, isSent: true},
		"before a transfer": {size: 1, transfers: true, isSent: true},
	} {
		s := newSparingLeader(t, Settings{NoEarlyCommit: true, NoThrift: c.noThrift})
		s.proposeBytes(c.size)
		if c.transfers {
			s.node.Change(s.now, Change{Kind: Lead, Nodes: []NodeID{"n3"}}, time.Minute)
		}
		if got := bodiesInBatch[core.AppendRequest](s.take(), "n3"); (len(got) > 0) != c.isSent {
			t.Errorf("%s: n3 gets %d requests", what, len(got))
		}
	}
}

func TestSparedFollowerIsAskedWhenTheLeaderWaitsForIt(t *testing.T) {
	remove := Change{Kind: Remove, Nodes: []NodeID{"n1"}}
	for what, c := range map[string]struct {
		input   func(*solo)
		isAsked bool
	}{
		"a command":       {func(s *solo) { s.proposeBytes(1) }, false},
		"a full pipeline": {func(s *solo) { s.proposeBytes(core.MaxUnacknowledged) }, true},
		"a change":        {func(s *solo) { s.node.Change(s.now, remove, time.Minute) }, true},
	} {
		s := newSparingLeader(t, Settings{})
		s.now += time.Millisecond
		c.input(s)
		asks := func(m Message) bool { return m.To == "n3" && !m.Quiet }
		if got := slices.ContainsFunc(s.take().Messages, asks); got != c.isAsked {
			t.Errorf("%s: n3 must reply: %t", what, got)
		}
	}
}

// repeatingPacer acts as if the network reordered messages.
type repeatingPacer struct{ pace.Pacer }

func (repeatingPacer) RepeatsEntries(pace.ID) bool { return true }

func TestOnlySmallEntriesOfTheLogAreRepeated(t *testing.T) {
	for what, c := range map[string]struct {
		size int
		to   NodeID
		want Index
	}{
		"a small entry":     {1, "n1", 7},
		"a large entry":     {pace.MaxRepeated, "n1", 8},
		"compacted entries": {1, "n3", 8},
	} {
		s := soloLeaderFrom(t, Settings{}, committedLog())
		s.node.r.pacing.Pacer = repeatingPacer{s.node.r.pacing.Pacer}
		s.proposeBytes(c.size)
		s.take()
		s.proposeBytes(1)
		m := bodiesInBatch[core.AppendRequest](s.take(), c.to)[0]
		if m.PrevIndex != c.want || m.PrevIndex+Index(len(m.Entries)) != 9 {
			t.Errorf("%s: %d entries follow entry %d", what, len(m.Entries), m.PrevIndex)
		}
	}
}
