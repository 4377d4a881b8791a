package sim_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/sim"
)

// clockSpread is the base-2 logarithm of the maximum drift: clock rates range from 1/8 to 8.
const clockSpread = 3

// newShortTimeouts returns a cluster whose election timeouts are about as short as its network
// delays, and whose clocks drift. Leaders change constantly, and messages of several terms are in
// flight together. Only safety is required of it, not liveness.
func newShortTimeouts(s sim.Swarm) *workload {
	const ms = time.Millisecond
	rng := rand.New(rand.NewPCG(s.Seed, 7))
	nodes := []int{2, 3, 3, 4, 5, 5}[rng.IntN(6)]
	timeout := time.Duration(5+rng.IntN(120)) * ms
	settings := raft.Settings{FirstElection: 50 * ms, MinElectionTimeout: timeout, MaxElectionTimeout: timeout, NoEarlyCommit: s.Seed%4 == 0}
	drawCompaction(&settings, s.Seed)
	s.Nodes, s.Every, s.Crashes = nodes, time.Duration(20+rng.IntN(300))*ms, 0.01
	s.Network.Latency, s.Network.Distribution = time.Duration(rng.Int64N(int64(timeout)))/2, sim.Exponential
	s.Network.Spikes, s.Network.Spike = rng.Float64()*0.1, 4*timeout
	s.Network.Loss, s.Network.Duplicate = rng.Float64()*0.2, rng.Float64()*0.5
	s = s.Only(s.Faults)
	w := assemble(s, settings, rng)
	w.RestartAfter = 20 * ms
	if s.Faults&sim.Drift != 0 {
		w.drift(10 * timeout)
	}
	w.clients, w.readers, w.pause = 3*nodes, 2*nodes, time.Duration(1+rng.IntN(20))*ms
	return w
}

// drift changes the clock rates at random intervals. Half of the time it also isolates the leader
// and slows its clock, so that a new leader is elected before the old one steps down.
func (w *workload) drift(every time.Duration) {
	if w.stopped {
		return
	}
	for _, id := range w.IDs {
		w.Drift(id, math.Exp2(w.rng.Float64()*2*clockSpread-clockSpread))
	}
	if leader := w.Leader(); leader != "" && w.rng.IntN(2) == 0 {
		w.Drift(leader, math.Exp2(-clockSpread))
		w.Isolate(leader)
		w.After(every/2, w.Heal)
	}
	w.After(time.Duration(w.rng.Int64N(int64(2*every))), func() { w.drift(every) })
}

// runSafetyOnly runs the workload without liveness checks. It restarts all nodes at the end to
// inspect their state machines.
func (w *workload) runSafetyOnly() error {
	w.start()
	_ = w.Run(w.swarm.Span)
	w.stopped = true
	w.Calm(w.swarm.Only(everyFault &^ sim.Wreckage))
	_ = w.Run(2 * time.Second)
	w.checkMachines()
	w.checkHistory()
	w.finishTally()
	return w.Err()
}

func TestShortTimeouts(t *testing.T) {
	campaign(t, (seedCount()+2)/3, min(*span, 4*time.Second),
		newShortTimeouts, (*workload).runSafetyOnly)
}

// In this run, a node captures a snapshot while it writes a vote, and crashes before the sync.
func TestUnsentVoteMayBeLost(t *testing.T) {
	short.Skip(t, "simulates many elections")
	w := newShortTimeouts(sim.DrawFrom(everyFault, 356, 4*time.Second, 0, 0))
	if err := w.runSafetyOnly(); err != nil {
		t.Error(err)
	}
}
