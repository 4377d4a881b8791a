package maelstrom

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// swarmPlan is what a seed has drawn for a whole run.
type swarmPlan struct {
	Nodes, Voters, Clients int
	Served                 bool // with binary frames, as under serve

	Latency       time.Duration // one way
	FinalLatency  time.Duration // after checkLatencyJump
	SyncTime      time.Duration // at most
	ClientTimeout time.Duration // zero lets the nodes estimate it
	ThinkTime     time.Duration // at most, between two requests of a client

	Faults        []string
	FaultSpan     time.Duration // how long the random faults go on
	FaultInterval time.Duration
	MessageOdds   int // one in so many messages is lost or duplicated

	SnapshotEntries, SnapshotBytes, TrailingBytes, ChunkBytes int
}

func drawPlan(r *swarmRand, without []string) swarmPlan {
	const ms = time.Millisecond
	latencies := []time.Duration{0, ms, 5 * ms, 25 * ms, 120 * ms, 200 * ms, 500 * ms, 1000 * ms}
	p := swarmPlan{
		Voters: oneOf(r, 1, 2, 3, 3, 3, 4, 5, 5), Clients: oneOf(r, 3, 8), Served: r.oneIn(3),
		Latency: oneOf(r, latencies...), FinalLatency: oneOf(r, latencies...),
		SyncTime: oneOf(r, 0, 2*ms, 20*ms), MessageOdds: oneOf(r, 4, 10, 50),
		SnapshotEntries: oneOf(r, 2, 10, 50, 0), SnapshotBytes: oneOf(r, 64<<10, 0),
		TrailingBytes: oneOf(r, 1, 1, 0), ChunkBytes: oneOf(r, 2<<10, 0),
	}
	p.Nodes = max(3, p.Voters+r.below(3))
	if p.Served || r.oneIn(4) {
		// The longest path has ten hops: to a member, the leader and a quorum, with relays, and back.
		p.ClientTimeout = max(time.Second, 16*(max(p.Latency, p.FinalLatency)+p.SyncTime))
	}
	unit := max(100*ms, p.Latency)
	p.ThinkTime = oneOf(r, unit, 4*unit)
	p.FaultSpan, p.FaultInterval = 100*unit, oneOf(r, 3*unit, 10*unit, 30*unit)
	for _, f := range swarmFaults {
		if r.oneIn(2) && !slices.Contains(without, f.name) {
			p.Faults = append(p.Faults, f.name)
		}
	}
	return p
}

func (p *swarmPlan) has(fault string) bool { return slices.Contains(p.Faults, fault) }

// swarmRand is the randomness of one actor, whose draws must not depend on those of the others.
type swarmRand struct {
	mu     sync.Mutex
	source *rand.Rand
}

func newSwarmRand(seed uint64) *swarmRand {
	return &swarmRand{source: rand.New(rand.NewPCG(seed, 0))}
}

func (r *swarmRand) upTo(limit time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Duration(r.source.Int64N(int64(limit) + 1))
}

func (r *swarmRand) below(n int) int  { return int(r.upTo(time.Duration(n - 1))) }
func (r *swarmRand) oneIn(n int) bool { return r.below(n) == 0 }
func (r *swarmRand) fork() *swarmRand { return newSwarmRand(uint64(r.upTo(1 << 62))) }

func (r *swarmRand) subset(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(string) bool { return r.oneIn(2) })
}

func oneOf[T any](r *swarmRand, values ...T) T { return values[r.below(len(values))] }
