package sim

import (
	"math/rand/v2"
	"time"

	"maelraft/raft"
)

// clockSpread is the base-2 logarithm of the maximum drift: clock rates range from 1/4 to 4.
const clockSpread = 2

// partitionShapes are the faults that cut links. They share one schedule: each partition replaces
// the previous one or adds to it.
const partitionShapes = OneWay | Bridge | Ring | Minority | Majority | Leak

// Weather starts phase one: it injects the faults of s repeatedly until Calm is called.
func (c *Cluster[C, R]) Weather(s Swarm) {
	c.Network, c.Crashes, c.SyncErrors, c.calm = s.Network, s.Crashes, s.SyncErrors, false
	if s.Faults.has(Busy) {
		c.busy = rand.New(rand.NewPCG(s.Seed, streamBusy))
	}
	if s.Faults.has(Stalls | Rejoins) {
		c.stalls = stalls{rand.New(rand.NewPCG(s.Seed, streamStalls)), s.Every}
	}
	if s.Faults.has(Mixed) {
		c.mixed = newMixer(s)
		for _, id := range c.IDs {
			c.Crash(id)
			c.Restart(id)
		}
	}
	for i, kind := range []struct {
		fault Faults
		do    func(*rand.Rand)
	}{
		{partitionShapes, func(rng *rand.Rand) { c.changePartition(s.Faults, rng) }},
		{Pauses, func(rng *rand.Rand) {
			id := c.victim(rng)
			c.Pause(id)
			c.later(upTo(s.Every, rng), func() { c.Resume(id) })
		}},
		{Kills, func(rng *rand.Rand) { c.kill(c.victim(rng), upTo(s.Every, rng)) }},
		{KillAll, func(rng *rand.Rand) {
			for _, id := range c.IDs {
				c.kill(id, upTo(s.Every/2, rng))
			}
		}},
		{DiskFull, func(rng *rand.Rand) {
			id := c.victim(rng)
			c.Fill(id, true)
			c.later(upTo(s.Every, rng), func() { c.Fill(id, false) })
		}},
		{Drift, func(rng *rand.Rand) { c.Drift(c.victim(rng), s.rate(rng)) }},
		{Stops, func(rng *rand.Rand) {
			id := c.victim(rng)
			c.Drift(id, 0)
			c.later(upTo(s.Every, rng), func() { c.Drift(id, 1) })
		}},
		{Transfers, func(rng *rand.Rand) {
			c.Transfer(c.victim(rng), c.drawTarget(rng), upTo(s.Every, rng), func(Outcome[R]) {})
			c.allowOverlaps(s, rng)
		}},
		{Members, func(rng *rand.Rand) {
			c.Change(c.victim(rng), c.drawChange(rng), upTo(2*s.Every, rng), func(Outcome[R]) {})
			c.allowOverlaps(s, rng)
		}},
		{Strandings, func(rng *rand.Rand) { c.strand(s, rng) }},
		{Rumours, func(rng *rand.Rand) {
			of := c.victim(rng)
			for _, id := range c.IDs {
				switch notice := rng.IntN(3); {
				case id == of:
				case notice == 0:
					c.Lost(id, of)
				case notice == 1:
					c.Hears(id, of)
				}
			}
		}},
		{Mixed, func(rng *rand.Rand) { c.restartSome(s, rng) }},
		{Delays, func(rng *rand.Rand) { c.slowDown(Delays, s.Every, rng) }},
		{Thin, func(rng *rand.Rand) { c.slowDown(Thin, s.Every, rng) }},
		{SlowDisks, func(rng *rand.Rand) { c.slowDown(SlowDisks, s.Every, rng) }},
		{Stalls, func(rng *rand.Rand) { c.stall(c.nodes[c.victim(rng)]) }},
		{Maintenance, func(rng *rand.Rand) { c.maintain(s, rng) }},
		{Rejoins, func(rng *rand.Rand) { c.rejoinNextReader(s, rng) }},
	} {
		if s.Faults.has(kind.fault) {
			c.repeat(kind.do, s.Every, rand.New(rand.NewPCG(s.Seed, streamFaults+uint64(i))))
		}
	}
	if s.Faults.has(Members) {
		c.reuseNames(s)
	}
	if s.Faults.has(Wipes) {
		c.startWipes(s)
	}
}

// strand requests an admin change of one node, and then partitions that node and the leader from
// the rest. The other nodes continue without learning of the change. When the partition heals,
// another change of the same node is requested. Meanwhile the node may restart, and some of its
// messages are replayed much later.
func (c *Cluster[C, R]) strand(s Swarm, rng *rand.Rand) {
	const soon = 200 * time.Millisecond
	kinds := []raft.ChangeKind{raft.Lead}
	if s.Faults.has(Members) {
		kinds = append(kinds, raft.AddLearner, raft.AddVoter, raft.AddWitness, raft.Promote, raft.Remove, raft.Remove)
	}
	leader, id := c.victim(rng), c.IDs[rng.IntN(len(c.IDs))]
	change := func(at raft.NodeID) {
		request := raft.Change{Kind: kinds[rng.IntN(len(kinds))], Nodes: []raft.NodeID{id}}
		c.Change(at, request, upTo(2*s.Every, rng), func(Outcome[R]) {})
	}
	c.stranded = id
	change(leader)
	// The delay is at most about the time needed to commit the change.
	c.later(upTo(4*s.Network.Latency+time.Millisecond, rng), func() { c.Split(leader, id) })
	if rng.IntN(2) == 0 {
		c.later(upTo(s.Every, rng), func() { c.kill(id, upTo(soon, rng)) })
	}
	c.later(soon+upTo(s.Every, rng), func() {
		c.stranded = ""
		c.Heal()
		change(c.victim(rng))
	})
}

// repeat calls do at random intervals until phase one ends.
func (c *Cluster[C, R]) repeat(do func(*rand.Rand), every time.Duration, rng *rand.Rand) {
	c.later(upTo(2*every, rng), func() {
		do(rng)
		c.repeat(do, every, rng)
	})
}

// later is like After, but f is skipped if phase one has ended by then.
func (c *Cluster[C, R]) later(d time.Duration, f func()) {
	c.After(d, func() {
		if !c.calm {
			f()
		}
	})
}

func upTo(d time.Duration, rng *rand.Rand) time.Duration { return time.Duration(rng.Int64N(int64(d))) }

// victim returns the leader with probability 1/2, because its faults matter most, and otherwise a
// random node.
func (c *Cluster[C, R]) victim(rng *rand.Rand) raft.NodeID {
	id := c.IDs[rng.IntN(len(c.IDs))]
	if leader := c.Leader(); rng.IntN(2) == 0 && leader != "" {
		return leader
	}
	return id
}

func (c *Cluster[C, R]) kill(id raft.NodeID, down time.Duration) {
	c.Crash(id)
	c.later(down, func() { c.Restart(id) })
}

func (c *Cluster[C, R]) changePartition(shapes Faults, rng *rand.Rand) {
	if rng.IntN(3) > 0 {
		c.Heal()
	}
	of := (shapes & partitionShapes).each()
	if rng.IntN(3) > 0 {
		c.partition(of[rng.IntN(len(of))], rng)
	}
}

// Fill sets whether a node's disk is full. A node that writes to a full disk fails.
func (c *Cluster[C, R]) Fill(id raft.NodeID, full bool) {
	c.note("%s: disk full: %v", id, full)
	c.member(id).full = full
	c.nodes[id].disk.Fill(full)
}

// Calm starts phase two: it stops injecting faults, heals the cluster and returns the healthy
// nodes. With the Wreckage fault only a random quorum is healthy, and each other node gets a
// permanent fault. Messages from those nodes, and messages still in flight, must not prevent the
// quorum from serving.
func (c *Cluster[C, R]) Calm(s Swarm) (healthy []raft.NodeID) {
	rng := rand.New(rand.NewPCG(s.Seed, streamCalm))
	c.calm, c.Crashes, c.SyncErrors = true, 0, 0
	c.Network.Loss, c.Network.Duplicate, c.Network.Spikes, c.Network.Replays = 0, 0, 0, 0
	c.stranded = ""
	c.Heal()
	c.onRead = nil
	for _, id := range c.IDs {
		if s.Faults.has(Members|Rejoins) && s.Faults.has(Wreckage) {
			// Discard pending membership changes, so that the healed nodes remain a quorum.
			c.Crash(id)
		}
		c.nodes[id].holds, c.nodes[id].held = nil, nil
		c.guard(func() { c.Repair(id) })
	}
	if !s.Faults.has(Wreckage) {
		return c.IDs
	}
	ids := shuffled(c.IDs, rng)
	n := 1
	for n < len(ids) && !c.suffices(ids[:n]) {
		n++
	}
	for _, id := range ids[n:] {
		c.breakPermanently(id, s.slowest(), rng)
	}
	c.note("phase two: %v are healed", ids[:n])
	return ids[:n]
}

// Repair clears a node's slowness and the faults of its disk, clock and state machine, and resumes
// or restarts it.
func (c *Cluster[C, R]) Repair(id raft.NodeID) {
	if c.nodes[id].full {
		c.Fill(id, false)
	}
	if c.nodes[id].slow != (Slowness{}) {
		c.Slow(id, Slowness{})
	}
	if c.nodes[id].clock.rate != 1 {
		c.Drift(id, 1)
	}
	c.Resume(id)
	c.endStall(c.nodes[id])
	if n := c.Node(id); n != nil && (n.Status().Failed || c.nodes[id].retiring) {
		c.Crash(id)
	}
	c.Restart(id)
}

// breakPermanently gives a node a random permanent fault. A clock fault sets the rate to slowest,
// which is zero unless drift is bounded.
func (c *Cluster[C, R]) breakPermanently(id raft.NodeID, slowest float64, rng *rand.Rand) {
	receives, sends := true, true
	switch rng.IntN(7) {
	case 0:
		c.Crash(id)
	case 1:
		c.Pause(id)
	case 2:
		c.Fill(id, true)
	case 3:
		c.Drift(id, slowest)
	case 4:
		receives = false
	case 5:
		sends = false
	case 6:
		receives, sends = false, false
	}
	for _, other := range c.IDs {
		if other != id && !receives {
			c.Cut(other, id)
		}
		if other != id && !sends {
			c.Cut(id, other)
		}
	}
}
