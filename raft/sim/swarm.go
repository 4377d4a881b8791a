package sim

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Faults is a set of fault kinds.
type Faults uint64

// The fault kinds.
const (
	Loss        Faults = 1 << iota // messages are lost
	Duplicates                     // messages arrive twice
	Reorder                        // delays vary, so messages overtake each other
	Spikes                         // a few messages take seconds
	OneWay                         // some links are cut in one direction
	Bridge                         // only one node connects the two halves of a partition
	Ring                           // each node receives from a different majority
	Minority                       // the leader is partitioned into a minority
	Majority                       // a minority is partitioned from the leader
	Leak                           // like Minority, but one link across the partition remains
	Pauses                         // nodes are paused and resumed, as by SIGSTOP
	Torn                           // nodes crash during disk operations
	Kills                          // nodes crash at any moment
	KillAll                        // all nodes crash at once
	DiskFull                       // writes fail for a while
	SyncErrors                     // syncs fail
	Drift                          // clocks run at different rates
	Stops                          // clocks stop for a while
	Wreckage                       // nodes outside the healed quorum stay broken in phase two
	Transfers                      // leadership transfers, also during other admin requests
	Members                        // membership and address changes; names are reused
	Replays                        // messages are redelivered up to 30 s later or after a restart
	Busy                           // disks and state machines are slow, and input arrives meanwhile
	Mixed                          // nodes restart with different settings
	Strandings                     // the leader is partitioned off with the target of a change
	Rumours                        // nodes get true or false Lost and Hears notifications
	Delays                         // the links of some nodes take up to seconds longer
	Thin                           // the links of some nodes have a low bandwidth
	SlowDisks                      // syncs take up to seconds, and input waits meanwhile
	Stalls                         // state machines stop for seconds, also in a restore
	Maintenance                    // nodes shut down gracefully, or take early snapshots
	Rejoins                        // a node is removed and added again, and its messages are late
	Wipes                          // a minority loses its disks; in no set, and excludes Wreckage
)

var faultNames = strings.Fields(`loss duplicates reorder spikes oneway bridge ring minority majority leak pauses torn kills killall
	diskfull syncerrors drift stops wreckage transfers members replays busy mixed strandings rumours
	delays thin slowdisks stalls maintenance rejoins wipes`)

// Sets of fault kinds. Their values are part of the API, so a further kind needs a further set.
const (
	// AllFaults is the set that Draw chooses from: all kinds before those of the next two sets.
	AllFaults = Delays - 1
	// SlowFaults are the kinds that make a node slow. DrawFrom can choose from them too.
	SlowFaults = Delays | Thin | SlowDisks
	// OperationalFaults are the kinds that come from a node's own program or its operator. DrawFrom
	// can choose from them too. Like Members, Rejoins changes which nodes serve.
	OperationalFaults = Stalls | Maintenance | Rejoins
)

// String returns the names of the faults, separated by commas.
func (f Faults) String() string {
	var names []string
	for _, one := range f.each() {
		names = append(names, faultNames[bits.TrailingZeros64(uint64(one))])
	}
	return strings.Join(names, ",")
}

// ParseFaults parses the format of Faults.String.
func ParseFaults(text string) (f Faults, err error) {
	for _, name := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' }) {
		i := slices.Index(faultNames, name)
		if i < 0 {
			return 0, fmt.Errorf("sim: unknown fault %q", name)
		}
		f |= 1 << i
	}
	return f, nil
}

func (f Faults) has(one Faults) bool { return f&one != 0 }

// each returns the members of the set.
func (f Faults) each() (ones []Faults) {
	for i := range faultNames {
		if one := Faults(1) << i; f.has(one) {
			ones = append(ones, one)
		}
	}
	return ones
}

// Swarm is the fault configuration of one run. Each seed enables a different subset of faults
// (swarm testing), because with all faults enabled the cluster makes too little progress to expose
// some bugs.
type Swarm struct {
	Seed   uint64
	Span   time.Duration // duration of phase one
	Nodes  int           // number of initial voters
	Spare  int           // number of additional nodes that start as non-members
	Faults Faults
	// Every is the mean interval between two faults of one kind.
	Every time.Duration
	// MaxDrift, if set, bounds the relative drift of any two clocks. See Disciplined.
	MaxDrift float64
	// The fault rates. A rate is zero if its fault is not in Faults.
	Network    Network
	Crashes    float64
	SyncErrors float64
}

// spike is a delay longer than the election timeout, so that a message can arrive terms later.
const spike = 4 * time.Second

// The random number streams of a run. Each purpose has its own, so that disabling one fault does
// not change the others.
const (
	streamNetwork = iota << 20
	streamDisks
	streamDraw
	streamCalm
	streamFaults // the base of one stream per fault kind
	streamCaptures
	streamSpare
	streamReplays
	streamBusy
	streamMixed
	streamNames
	streamStalls
	streamWipes
)

// Draw returns the fault configuration of a seed, with a random subset of AllFaults. The faults in
// with are always enabled, and those in without never are.
func Draw(seed uint64, span time.Duration, with, without Faults) Swarm {
	return DrawFrom(AllFaults, seed, span, with, without)
}

// DrawFrom is like Draw, with a random subset of the given kinds.
func DrawFrom(kinds Faults, seed uint64, span time.Duration, with, without Faults) Swarm {
	rng := rand.New(rand.NewPCG(seed, streamDraw))
	faults := Faults(rng.Uint64()) & kinds
	few := Faults(rng.Uint64())
	if rng.IntN(2) == 0 {
		faults &= few
	}
	s := Swarm{
		Seed: seed, Span: span,
		Nodes:  []int{1, 2, 3, 3, 3, 4, 5, 5, 5, 7}[rng.IntN(10)],
		Faults: (faults | with) &^ without,
		Every:  time.Duration(300+rng.IntN(4000)) * time.Millisecond,
		Network: Network{
			Latency: time.Duration(rng.IntN(60)) * time.Millisecond, Distribution: Uniform + Distribution(rng.IntN(2)),
			Loss: rng.Float64() * 0.2, Duplicate: rng.Float64() * 0.2, Spikes: rng.Float64() * 0.01,
			Spike: spike,
		},
		Crashes: rng.Float64() * 0.004, SyncErrors: rng.Float64() * 0.004,
	}
	s.Spare = rand.New(rand.NewPCG(seed, streamSpare)).IntN(4)
	s.Network.Replays = rand.New(rand.NewPCG(seed, streamReplays)).Float64() * 0.04
	return s.Only(s.Faults)
}

// Only returns a copy of s with all faults outside the given set disabled.
func (s Swarm) Only(faults Faults) Swarm {
	s.Faults &= faults
	if !s.Faults.has(Reorder) {
		s.Network.Distribution = Constant
	}
	if s.Faults.has(Wipes) {
		s.Faults &^= Wreckage // a wiped voter needs all other voters
	}
	if !s.Faults.has(Members) {
		s.Spare = 0
	}
	for _, of := range []struct {
		fault Faults
		rate  *float64
	}{
		{Loss, &s.Network.Loss},
		{Duplicates, &s.Network.Duplicate},
		{Spikes, &s.Network.Spikes},
		{Replays, &s.Network.Replays},
		{Torn, &s.Crashes},
		{SyncErrors, &s.SyncErrors},
	} {
		if !s.Faults.has(of.fault) {
			*of.rate = 0
		}
	}
	return s
}

// Disciplined returns a copy of s with bounded clock drift, which leases require: no clock runs
// more than 1+maxDrift times as fast as another. Half of the rates are drawn at the bounds.
func (s Swarm) Disciplined(maxDrift float64) Swarm {
	s = s.Only(s.Faults &^ Stops)
	s.MaxDrift = maxDrift
	return s
}

// rate draws a clock rate.
func (s Swarm) rate(rng *rand.Rand) float64 {
	x := 2*rng.Float64() - 1
	if s.MaxDrift == 0 {
		return math.Exp2(clockSpread * x)
	}
	return math.Pow(1+s.MaxDrift, max(-1, min(2*x, 1))/2)
}

// slowest returns the lowest permitted clock rate.
func (s Swarm) slowest() float64 {
	if s.MaxDrift == 0 {
		return 0
	}
	return math.Pow(1+s.MaxDrift, -0.5)
}

// Shrink searches for a shorter run with fewer faults that fails in the same way. The function
// fails reports when a run violates a rule, and whether that is the original rule.
func Shrink(s Swarm, fails func(Swarm) (at time.Duration, same bool)) Swarm {
	try := func(smaller Swarm) bool {
		at, same := fails(smaller)
		if same {
			s = smaller
			if at > 0 && at < s.Span {
				s.Span = at + 1 // it fails before phase two
			}
		}
		return same
	}
	try(s)
	for _, one := range s.Faults.each() {
		try(s.Only(s.Faults &^ one))
	}
	for smaller := s; smaller.Span > time.Millisecond; {
		smaller = s
		smaller.Span /= 2
		if !try(smaller) {
			break
		}
	}
	return s
}
