package sim_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/sim"
)

// delay is the one-way latency in TestDelays.
const delay = 50 * time.Millisecond

// load sends about 100 reads and writes per second to random nodes. It records their latencies by
// kind, and by whether the node was the leader.
type load struct {
	*sim.Cluster[op, result]
	rng  *rand.Rand
	took map[string][]time.Duration
	ops  int
}

func (l *load) next() {
	l.ops++
	id, o, started := l.IDs[l.rng.IntN(len(l.IDs))], op{id: l.ops, kind: []string{"read", "write"}[l.rng.IntN(2)]}, l.Now()
	submit, kind := l.Propose, o.kind
	if o.kind == "read" {
		submit = l.Read
	}
	if id == l.Leader() {
		kind += " at the leader"
	}
	submit(id, o, 5*time.Second, func(sim.Outcome[result]) { l.took[kind] = append(l.took[kind], l.Now()-started) })
	l.After(time.Duration(l.rng.ExpFloat64()*float64(10*time.Millisecond)), l.next)
}

func (l *load) median(kind string) time.Duration {
	slices.Sort(l.took[kind])
	return l.took[kind][len(l.took[kind])/2]
}

// TestDelays checks the median read latency under load, in network delays, for each read and commit
// mode. It also bounds the number of messages between nodes per request.
func TestDelays(t *testing.T) {
	cases := []struct {
		nodes                int
		leases, early        bool
		atLeader, atFollower float64 // read latency limits
		messages             float64 // limit per request
		slow                 bool
	}{
		{3, false, true, 2, 2, 4.2, false},
		{3, false, false, 2, 2, 4.6, true},
		{3, true, false, 0, 2, 4, true},
		{5, false, true, 2, 3.6, 9.8, true},
		{5, false, false, 2, 2, 9.2, true},
		{5, true, false, 0, 2, 6.9, true},
	}
	for _, c := range cases {
		name := fmt.Sprintf("%d nodes, leases %t, early commit %t", c.nodes, c.leases, c.early)
		t.Run(name, func(t *testing.T) {
			if c.slow {
				short.Skip(t, "simulates ten seconds of load")
			}
			settings := raft.Settings{
				FirstElection: delay, Leases: c.leases, NoEarlyCommit: !c.early,
			}
			cluster := sim.New(1, c.nodes, settings, newRegisters)
			l := &load{cluster, rand.New(rand.NewPCG(1, 1)), map[string][]time.Duration{}, 0}
			l.Network.Latency = delay
			_ = l.Run(5 * time.Second)
			before := l.Sent
			l.next()
			if err := l.Run(10 * time.Second); err != nil {
				t.Fatal(err)
			}
			leader, follower := l.median("read at the leader"), l.median("read")
			messages := float64(l.Sent-before) / float64(l.ops)
			t.Logf("reads %v at the leader, %v elsewhere; writes %v and %v; %.1f messages each",
				leader, follower, l.median("write at the leader"), l.median("write"), messages)
			isLate := float64(leader) > c.atLeader*float64(delay) ||
				float64(follower) > c.atFollower*float64(delay)
			if isLate || messages > c.messages {
				t.Errorf("want %v and %v delays, %v messages", c.atLeader, c.atFollower, c.messages)
			}
		})
	}
}

// Random delays that are alike on all links make no node slow. A follower that is taken for slow
// gets no repeated entries, and rejects the requests that overtake others.
func TestRandomDelaysMakeNoPeerSlow(t *testing.T) {
	for seed := range uint64(4) {
		c := sim.New(seed, 5, raft.Settings{}, newRegisters)
		c.Network = sim.Network{Latency: delay, Distribution: sim.Exponential}
		rejections := 0
		c.OnSend = func(m raft.Message) {
			reply, isReply := m.Body.(core.AppendReply)
			if isReply && !reply.Success && c.Now() > 2*time.Second {
				rejections++
			}
		}
		l := &load{c, rand.New(rand.NewPCG(seed, 1)), map[string][]time.Duration{}, 0}
		l.next()
		if err := c.Run(5 * time.Second); err != nil {
			t.Fatal(err)
		}
		if term := c.Node("n1").Status().Term; rejections > l.ops/50 || term != 1 {
			t.Errorf("seed %d: %d rejections for %d requests, term %d",
				seed, rejections, l.ops, term)
		}
	}
}
