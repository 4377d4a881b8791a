package sim

import (
	"errors"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

const exceedsBase = "it puts more than baseInFlight messages in flight"

// settledCluster returns three nodes, of which n1 leads.
func settledCluster(t *testing.T, settings raft.Settings) *Cluster[int, int] {
	c := New(1, 3, settings, func() driver.StateMachine[int, int] { return noopMachine{} })
	c.Network = Network{Latency: time.Millisecond, Distribution: Exponential}
	if err := c.Run(time.Second); err != nil || c.Leader() != "n1" {
		t.Fatalf("%q leads, %v", c.Leader(), err)
	}
	return c
}

// Each reply to the leader causes another request here, so duplicates multiply.
func TestStormFailsTheRun(t *testing.T) {
	short.Skip(t, exceedsBase)
	c := settledCluster(t, raft.Settings{})
	c.Network.Duplicate = 0.2
	c.OnSend = func(m raft.Message) {
		if _, isReply := m.Body.(core.AppendReply); isReply {
			ask := core.Message{From: m.To, To: m.From, Term: m.Term, Body: core.AppendRequest{}}
			c.After(time.Millisecond, func() { c.send([]raft.Message{{Message: ask}}) })
		}
	}
	c.RunUntil(time.Minute, func() bool { return c.Sent > 500_000 })
	var v *Violation
	if !errors.As(c.Err(), &v) || v.Rule != "no message storm" {
		t.Errorf("after %d messages: %v", c.Sent, c.Err())
	}
}

func TestHeavyLoadIsNoStorm(t *testing.T) {
	short.Skip(t, exceedsBase)
	c := settledCluster(t, raft.Settings{NoThrift: true})
	c.Slow("n3", Slowness{Delay: time.Minute})
	for range 25 {
		for range 1000 {
			c.Read("n1", 0, time.Second, func(Outcome[int]) {})
			_ = c.Run(10 * time.Microsecond)
		}
		_ = c.Run(10 * time.Millisecond)
	}
	if c.Err() != nil || c.load.inFlight <= baseInFlight {
		t.Errorf("with %d messages in flight: %v", c.load.inFlight, c.Err())
	}
}

func TestQueuedHeartbeatsAreNoStorm(t *testing.T) {
	short.Skip(t, exceedsBase)
	c := settledCluster(t, raft.Settings{Heartbeat: time.Millisecond})
	c.Network.Duplicate = 1
	c.Slow("n3", Slowness{Bandwidth: 100})
	if err := c.Run(12 * time.Second); err != nil || c.load.inFlight <= baseInFlight {
		t.Errorf("with %d messages in flight: %v", c.load.inFlight, err)
	}
	c.Crash("n3")
	if c.load.inFlight > 100 {
		t.Errorf("%d messages are in flight after the queue is discarded", c.load.inFlight)
	}
}

// The leader sends a busy witness little more than its heartbeats, although it needs that witness.
func TestBusyWitnessCausesNoStorm(t *testing.T) {
	c := settledCluster(t, raft.Settings{Members: []raft.NodeID{"n1", "n2"}})
	change := raft.Change{Kind: raft.AddWitness, Nodes: []raft.NodeID{"n3"}}
	c.Change("n1", change, time.Second, func(o Outcome[int]) {
		if o.Err != nil {
			t.Error(o.Err)
		}
	})
	_ = c.Run(2 * time.Second)
	c.Isolate("n2")
	_ = c.Run(time.Second)
	c.Node("n3").Throttle(true)
	c.Network.Duplicate = 0.2
	c.Propose("n1", 1, time.Second, func(Outcome[int]) {})
	before := c.Sent
	if err := c.Run(300 * time.Millisecond); err != nil || c.Sent-before > 50 {
		t.Errorf("%d messages, %v", c.Sent-before, err)
	}
}
