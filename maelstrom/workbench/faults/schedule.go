package faults

import (
	"fmt"
	"math/rand/v2"
	"time"

	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/members"
	"maelraft/maelstrom/workbench/network"
)

// Names of the faults in --nemesis. Several can be active at once.
const (
	None      = "none"
	Partition = "partition"
	OneWay    = "one-way"
	Bridge    = "bridge"
	LeaderCut = "leader-cut"
	Kill      = "kill"
	Pause     = "pause"
	Loss      = "loss"
	Duplicate = "duplicate"
	Reorder   = "reorder"
	Slow      = "slow"
	// Members changes the cluster's membership instead of breaking anything; see Membership.
	Members = "membership"
)

// Names lists them in the order of the help.
var Names = []string{
	Partition, OneWay, Bridge, LeaderCut, Kill, Pause,
	Loss, Duplicate, Reorder, Slow, Members,
}

// Targets of a kill or a pause, all equally likely. hitLeader selects the node that claims
// leadership in its status. If none does, hitOne replaces it.
const (
	hitOne      = "one"
	hitLeader   = "leader"
	hitMinority = "minority"
	hitMajority = "majority"
	hitAll      = "all"
)

// Hits lists the kinds of target of a kill or a pause.
var Hits = []string{hitOne, hitLeader, hitMinority, hitMajority, hitAll}

// episode is one occurrence of a fault, with its effects and targets.
type episode struct {
	// Fault is the name in --nemesis. Kind is the variant, such as "kill leader".
	Fault, Kind          string
	Grudge               network.Grudge
	Killed, Paused, Slow []string
	Loss                 bool
	Duplicate            bool
	Reorder              bool

	recorded bool // the history has its start
}

// isEmpty reports whether the fault affects nothing. Like Maelstrom's, the partition
// minority-third cuts off no node of three.
func (e *episode) isEmpty() bool {
	disturbsLinks := e.Loss || e.Duplicate || e.Reorder || len(e.Grudge.Lists()) > 0
	return !disturbsLinks && len(e.Killed)+len(e.Paused)+len(e.Slow) == 0
}

// schedule draws the times and targets of one kind of fault. It has its own random stream, so they
// depend only on the seed, except for the identity of the leader.
type schedule struct {
	fault    string
	nodes    []string
	interval time.Duration
	draws    *rand.Rand
}

// NewDisturbances returns a schedule for each named fault except Members.
func NewDisturbances(faults, nodes []string, interval time.Duration, seed uint64) []*schedule {
	var all []*schedule
	for _, fault := range faults {
		if fault == Members {
			continue
		}
		id := fault
		if fault == Partition || fault == LeaderCut {
			id = "" // mutually exclusive; the empty id keeps existing seeds reproducible
		}
		all = append(all, &schedule{
			fault: fault, nodes: nodes, interval: interval, draws: clock.Stream(seed, "nemesis", id),
		})
	}
	return all
}

// first returns the start time of the first fault. Partitions start at once, as in Maelstrom.
// leader-cut waits one interval for an election.
func (d *schedule) first() time.Duration {
	switch d.fault {
	case Partition:
		return 0
	case LeaderCut:
		return d.interval
	}
	return d.gap()
}

// gap draws the time from one event, start or stop, to the next: uniform in
// [0, 2*interval], and always the interval for leader-cut, so that 20 cuts take
// 40 intervals.
func (d *schedule) gap() time.Duration {
	if d.fault == LeaderCut {
		return d.interval
	}
	return clock.Gap(d.draws, d.interval)
}

// begin draws the next fault. leader is the current leader, or "" if it is unknown.
func (d *schedule) begin(leader string) *episode {
	e := &episode{Fault: d.fault, Kind: d.fault}
	switch d.fault {
	case Partition:
		e.Kind, e.Grudge = drawPartition(d.draws, d.nodes)
	case OneWay:
		e.Kind = []string{kindDeaf, kindMute}[d.draws.IntN(2)]
		e.Grudge = partition(d.draws, e.Kind, d.nodes)
	case Bridge:
		e.Grudge = partition(d.draws, kindBridge, d.nodes)
	case LeaderCut:
		if leader == "" {
			e.Kind += " (random node: no leader known)"
		}
		victim := d.oneOr(leader)
		e.Grudge = network.Split([]string{victim}, members.Without(d.nodes, []string{victim}))
	case Kill:
		e.Killed = d.victims(e, leader)
	case Pause:
		e.Paused = d.victims(e, leader)
	case Slow:
		e.Slow = []string{d.oneOr("")}
	case Loss:
		e.Loss = true
	case Duplicate:
		e.Duplicate = true
	case Reorder:
		e.Reorder = true
	}
	return e
}

// victims draws the targets of a kill or a pause, and appends the kind of target to e.Kind.
func (d *schedule) victims(e *episode, leader string) []string {
	n := len(d.nodes)
	order := shuffled(d.draws, d.nodes)
	targets := Hits[d.draws.IntN(len(Hits))]
	if targets == hitLeader && leader == "" {
		targets = hitOne
	}
	e.Kind = fmt.Sprintf("%s %s", d.fault, targets)
	switch targets {
	case hitMinority:
		return order[:max(n-members.Majority(n), 1)]
	case hitMajority:
		return order[:members.Majority(n)]
	case hitAll:
		return order
	case hitLeader:
		return []string{leader}
	}
	return order[:1]
}

// oneOr returns id, or a random node if id is empty. It always draws, so that later draws do not
// depend on id.
func (d *schedule) oneOr(id string) string {
	drawn := d.nodes[d.draws.IntN(len(d.nodes))]
	if id != "" {
		return id
	}
	return drawn
}
