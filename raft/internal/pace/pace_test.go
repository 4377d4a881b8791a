package pace

import (
	"math/rand/v2"
	"testing"
	"time"
)

// Package raft tests most guesses by their effects on a cluster.

var settings = Settings{
	ID: "n1", MinElectionTimeout: 100 * time.Millisecond, MaxElectionTimeout: 3 * time.Second,
}

// A few fast round trips to one peer may be chance, and make no other peer slow.
func TestFewSamplesMakeNoPeerSlow(t *testing.T) {
	p := New(settings)
	f := Facts{Now: time.Minute, Role: Leader, Voters: []Voter{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}}
	reply := func(from ID, trip time.Duration) {
		stamp := Stamp{SentAt: 1, Echo: f.Now - trip}
		p.Receive(f, Message{From: from, IsReply: true, Stamp: stamp})
	}
	for samples := 1; samples <= settledSamples; samples++ {
		reply("n3", time.Millisecond)
		reply("n2", 90*time.Millisecond)
		if got, want := p.IsSlow("n2"), samples == settledSamples; got != want {
			t.Errorf("after %d samples of n3, n2 is slow: %t", samples, got)
		}
	}
}

func TestEstimateConverges(t *testing.T) {
	const trip = 400 * time.Millisecond
	var e estimate
	for range 100 {
		e.sample(trip)
	}
	if e.Mean.Round(time.Millisecond) != trip || e.upperBound() > trip*5/4 {
		t.Errorf("%+v", e.RoundTrip)
	}
}

// The network reorders only while messages are overtaken. Two messages of one batch, and a peer's
// restart, are not reordering.
func TestReordering(t *testing.T) {
	p, now, random := New(settings), time.Second, rand.New(rand.NewPCG(1, 1))
	reorders := func(messages int, jitterMS int64) bool {
		for range messages {
			now += 10 * time.Millisecond
			sentAt := now - time.Duration(random.Int64N(jitterMS+1))*time.Millisecond
			p.Receive(Facts{}, Message{From: "n2", Stamp: Stamp{SentAt: sentAt}})
			p.Receive(Facts{}, Message{From: "n2", Stamp: Stamp{SentAt: sentAt}})
		}
		return p.Network().Reorders
	}
	for _, jitter := range []int64{0, 50, 0} {
		if got := reorders(1000, jitter); got != (jitter > 0) {
			t.Errorf("with a jitter of %d ms, the network reorders: %t", jitter, got)
		}
	}
	if now = 0; reorders(10, 0) {
		t.Error("a restart was taken for reordering")
	}
	// With copies, only a rare message is overtaken. That must not end them.
	reorders(1000, 50)
	for range 20 {
		now -= time.Second
		if !reorders(150, 0) {
			t.Fatal("one overtaken message in 300 has ended the reordering")
		}
	}
}
