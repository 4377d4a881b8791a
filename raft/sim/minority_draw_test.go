package sim_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"maelraft/raft"
	"maelraft/raft/sim"
)

// scenario is the course of a run of TestFaultyMinority.
type scenario string

const (
	slowFollowers scenario = "slow followers"
	slowLeader    scenario = "slow leader"      // with five voters, a follower may be slow too
	thinMajority  scenario = "thin link needed" // the majority includes a follower on a thin link
	damageAtRest  scenario = "damage at rest"   // to a minority that may include the leader
)

// bulk is the large data of a run.
type bulk string

const (
	noBulk         bulk = "no bulk data"
	largeCommands  bulk = "large commands"  // the load includes them
	missedEntry    bulk = "missed entry"    // the minority was down during a large command
	missedSnapshot bulk = "missed snapshot" // and the log has been compacted since
)

// The random number streams of a seed.
const (
	streamPlan = 100 + iota
	streamRoles
	streamLoad
	streamDamage
)

// plan is what a seed of TestFaultyMinority draws.
type plan struct {
	seed     uint64
	scenario scenario
	voters   int
	latency  time.Duration // one way
	settings raft.Settings
	transfer bool           // leadership is transferred first, so that followers know each other
	faults   []sim.Slowness // one for each node of the minority
	gradual  bool           // delays and sync times grow in steps
	bulk     bulk
	size     int // of a large command

	withLeader bool // the minority includes the leader
	harm       harm
	cleanStop  bool // the damage follows a clean stop instead of a crash
}

func drawPlan(seed uint64) plan {
	rng := rand.New(rand.NewPCG(seed, streamPlan))
	p := plan{
		seed:     seed,
		scenario: oneOf(rng, slowFollowers, slowFollowers, slowFollowers, slowLeader, thinMajority),
		voters:   oneOf(rng, 3, 5),
		latency:  between(rng, time.Millisecond, 50*time.Millisecond).Round(time.Millisecond),
		settings: raft.Settings{
			NoThrift: rng.IntN(4) == 0, NoEarlyCommit: rng.IntN(3) == 0, Leases: rng.IntN(4) == 0,
			StreamSnapshots: true,
		},
		transfer: rng.IntN(2) == 0,
		gradual:  rng.IntN(2) == 0,
		bulk:     oneOf(rng, noBulk, noBulk, noBulk, largeCommands, missedEntry, missedSnapshot),
		size:     min(between(rng, 128<<10, 2<<20), 1<<20),
	}
	for range oneOf(rng, 1, 1, p.voters/2) {
		p.faults = append(p.faults, drawSlowness(rng))
	}
	if rng.IntN(4) == 0 {
		p.scenario = damageAtRest
	}
	switch p.scenario {
	case slowLeader:
		p.bulk, p.withLeader = oneOf(rng, noBulk, noBulk, largeCommands), true
	case damageAtRest:
		p.bulk, p.withLeader = noBulk, rng.IntN(2) == 0
		p.harm, p.cleanStop = oneOf(rng, flip, zero, cut, remove), rng.IntN(2) == 0
		p.settings.SnapshotEntries = oneOf(rng, 0, 0, 20)
	case thinMajority:
		// The link must also carry the load, which takes about 10 KB/s.
		p.faults = []sim.Slowness{{Bandwidth: between(rng, max(p.size/3, 100<<10), 2*p.size)}}
		p.bulk, p.gradual = oneOf(rng, missedEntry, missedSnapshot), false
	}
	if p.bulk == missedSnapshot {
		p.settings.SnapshotBytes, p.settings.TrailingBytes = p.missedCommands()*p.size, 1
	}
	return p
}

// drawSlowness draws one fault, and sometimes a second.
func drawSlowness(rng *rand.Rand) (s sim.Slowness) {
	const ms = time.Millisecond
	for range oneOf(rng, 1, 1, 1, 2) {
		switch rng.IntN(3) {
		case 0:
			s.Delay = between(rng, 20*ms, 3*time.Second).Round(ms)
		case 1:
			s.Bandwidth = between(rng, 2<<10, 1<<20)
		case 2:
			s.Sync = between(rng, 20*ms, 3*time.Second).Round(ms)
		}
	}
	return s
}

// missedCommands returns how many large commands are written while the minority is down.
func (p plan) missedCommands() int {
	switch p.bulk {
	case missedEntry:
		return 1
	case missedSnapshot:
		return 2 // the largest snapshots then exceed the first window of a transfer
	}
	return 0
}

func (p plan) roundTrip() time.Duration { return 2 * p.latency }

func (p plan) String() string {
	s := p.settings
	faults := fmt.Sprintf("%+v, gradual %t; %s (size %d)", p.faults, p.gradual, p.bulk, p.size)
	if p.scenario == damageAtRest {
		faults = fmt.Sprintf("%s, clean stop %t, at the leader %t; snapshot entries %d",
			p.harm, p.cleanStop, p.withLeader, s.SnapshotEntries)
	}
	return fmt.Sprintf("%s; %d voters, latency %v, thrifty %t, early commit %t, leases %t, "+
		"transfer first %t; faults %s", p.scenario, p.voters, p.latency,
		!s.NoThrift, !s.NoEarlyCommit, s.Leases, p.transfer, faults)
}

func oneOf[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

// between draws a number with a uniform logarithm, so that all orders of magnitude occur.
func between[N ~int | ~int64](rng *rand.Rand, low, high N) N {
	return N(float64(low) * math.Pow(float64(high)/float64(low), rng.Float64()))
}
