package faults

import (
	"cmp"
	"math/rand/v2"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults/disk"
	"maelraft/internal/bench/faults/faultplan"
)

// episode is one occurrence of a fault, with its effects and targets.
type episode struct {
	// Fault is the name in --nemesis. Kind is the variant, such as "kill leader".
	Fault, Kind          string
	Grudge               network.Grudge
	Killed, Paused, Slow []string
	Loss                 bool
	Duplicate            bool
	Reorder              bool
	// Links has the links that a planned slow or loss affects, unless Slow or Loss says which.
	Links network.Grudge
	// Guess says which nodes the fault has hit because no leader was known, or is "".
	Guess string
	// FollowsLoad is set for the kill between the load and the final operations.
	FollowsLoad bool

	// lacksLeader is set if the user has named the leader as its target, and none is known.
	lacksLeader bool

	aimed    bool           // it is meant for the leader
	instead  string         // the node that a drawn fault hits because the leader is unknown
	line     int            // of the plan, or 0 if the fault is drawn
	resolved faultplan.Line // names the groups of Links
	share    float64        // of the messages, or 0 for the usual one
	delay    time.Duration  // of the slow nodes, links or disks, or 0 for the usual one
	slowDisk []string       // the nodes whose syncs take longer
	ready    time.Duration  // until when its start has waited for the nodes' init, or 0
	recorded bool           // the history has its start
	began    time.Duration  // the time of that start
	id       int            // see Active.ID; 0 until that start

	// These are for a power cut.
	cut      cut
	aim      *disk.Aim     // nil until it is aimed
	hit      chan struct{} // closed when a node holds a sync for it
	heldAt   time.Duration // when that was
	heldSync int           // the number of that sync
}

// isEmpty reports whether the fault affects nothing. Like Maelstrom's, the partition
// minority-third cuts off no node of three.
func (e *episode) isEmpty() bool {
	disturbsLinks := e.Loss || e.Duplicate || e.Reorder || len(e.Grudge.Lists())+len(e.Links) > 0
	return !disturbsLinks && len(e.Killed)+len(e.Paused)+len(e.Slow)+len(e.slowDisk) == 0
}

// cuts returns the links that the history records as cut by the fault.
func (e *episode) cuts() network.Grudge {
	if e.share == 1 && len(e.Links) > 0 {
		return e.Links
	}
	return e.Grudge
}

// schedule draws the times and targets of one kind of fault. It has its own random stream, so they
// depend only on the seed, except for the identity of the leader.
type schedule struct {
	fault    definition
	nodes    []string
	interval time.Duration
	draws    *rand.Rand
	start    time.Duration // if not 0, it replaces the drawn start of the first fault
	// spare, if not nil, draws the node to cut off if a partition cuts no link. It is a stream of
	// its own, so that the other faults of a seed stay as they are.
	spare *rand.Rand
	cuts  *dealer
	paced bool // see runPaced

	last   *episode // if not nil, it replaces all that the schedule draws from lastAt on
	lastAt time.Duration
}

// NewDisturbances returns a schedule for each named fault except Members.
func NewDisturbances(faults, nodes []string, interval time.Duration, seed uint64) []*schedule {
	var all []*schedule
	for _, name := range faults {
		if name != Members {
			all = append(all, newSchedule(name, nodes, interval, seed))
		}
	}
	return all
}

func newSchedule(name string, nodes []string, interval time.Duration, seed uint64) *schedule {
	fault, stream := lookup(name), name
	if fault.unnamedStream {
		stream = ""
	}
	draws := clock.Stream(seed, "nemesis", stream)
	return &schedule{
		fault: fault, nodes: nodes, interval: interval, draws: draws, cuts: newDealer(seed),
	}
}

// Schedules is NewDisturbances for the nodes of the nemesis, with a window for the first faults.
func (n *Nemesis) Schedules(
	faults []string, interval time.Duration, first Window, seed uint64,
) []*schedule {
	all := NewDisturbances(faults, n.Nodes, interval, seed)
	for _, d := range all {
		d.start = first.Start(d.fault.name, faults, interval, seed)
		d.paced = first.paces(d.fault.name)
		if n.Strict {
			d.spare = clock.Stream(seed, "nemesis", "spare")
		}
	}
	return all
}

// EndWithCut makes a schedule of partitions end with one that isolates a node from a time on, until
// Nemesis.Heal. The earlier partitions stay as they are, and so does the schedule of another fault.
func (d *schedule) EndWithCut(node string, at time.Duration) {
	if d.fault.name != Partition {
		return
	}
	d.last, d.lastAt = &episode{Fault: Partition, Kind: kindOne, Grudge: d.isolate(node)}, at
}

// isolate returns all links of a node.
func (d *schedule) isolate(node string) network.Grudge {
	alone := []string{node}
	return network.Split(alone, members.Without(d.nodes, alone))
}

// first returns the start time of the first fault.
func (d *schedule) first() time.Duration {
	if d.fault.startsAtOnce {
		return d.start
	}
	return cmp.Or(d.start, d.gap()) // the draw keeps the later ones as they are
}

// gap draws the time from one event, start or stop, to the next.
func (d *schedule) gap() time.Duration {
	if d.fault.periodic {
		return d.interval
	}
	return clock.Gap(d.draws, d.interval)
}

// begin draws the next fault. leader is the current leader, or "" if it is unknown.
func (d *schedule) begin(leader string) *episode {
	e := &episode{Fault: d.fault.name, Kind: d.fault.name}
	d.fault.draw(d, e, leader)
	e.lacksLeader = d.fault.needsLeader && leader == ""
	return e
}
