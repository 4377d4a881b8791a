package sim

import (
	"cmp"
	"math"
	"math/rand/v2"
	"time"

	"maelraft/raft"
)

// The Mixed fault gives every incarnation of every node its own settings, as in a cluster whose
// operators change settings by rolling restarts.

// mixer draws those settings.
type mixer struct {
	rng    *rand.Rand
	leases bool // clock drift is within raft.MaxDrift, so nodes may use leases
}

func newMixer(s Swarm) *mixer {
	return &mixer{
		rng:    rand.New(rand.NewPCG(s.Seed, streamMixed)),
		leases: s.MaxDrift > 0 && s.MaxDrift <= raft.MaxDrift-1,
	}
}

// mix changes the settings of a node that is about to start.
func (c *Cluster[C, R]) mix(m *member[C, R], settings *raft.Settings) {
	rng := c.mixed.rng
	settings.NoEarlyCommit, settings.NoThrift = rng.IntN(2) == 0, rng.IntN(2) == 0
	if c.mixed.leases {
		settings.Leases = rng.IntN(2) == 0
	}
	if rng.IntN(2) == 0 {
		settings.SnapshotEntries, settings.TrailingBytes = 5+rng.IntN(30), 1+rng.IntN(200)
		settings.SnapshotBytes, settings.ChunkBytes = 1000+rng.IntN(8000), 256+rng.IntN(4096)
	}
	if rng.IntN(2) == 0 {
		mixTimeouts(settings, rng)
	}
	// The first start must name the true initial voters. Later ones may name any.
	if m.durable().Members != nil && rng.IntN(2) == 0 {
		settings.Members = shuffled(c.IDs, rng)[:1+rng.IntN(len(c.IDs))]
	}
}

// mixTimeouts scales the election timeouts by a factor between 1/2 and 8, and draws a heartbeat.
func mixTimeouts(settings *raft.Settings, rng *rand.Rand) {
	factor := math.Exp2(4*rng.Float64() - 1)
	scale := func(d time.Duration) time.Duration {
		return max(time.Duration(float64(d)*factor), time.Millisecond)
	}
	least := cmp.Or(settings.MinElectionTimeout, raft.DefaultMinElectionTimeout)
	settings.MinElectionTimeout = scale(least)
	if settings.MaxElectionTimeout != 0 {
		settings.MaxElectionTimeout = scale(settings.MaxElectionTimeout)
	}
	settings.Heartbeat = 0
	if rng.IntN(2) == 0 {
		settings.Heartbeat = settings.MinElectionTimeout / time.Duration(2+rng.IntN(3))
	}
}

// restartSome restarts each node with probability 1/2 and no downtime, so that its earlier lease
// promises are still valid. If partitions are enabled, it may also isolate the leader.
func (c *Cluster[C, R]) restartSome(s Swarm, rng *rand.Rand) {
	if leader := c.Leader(); leader != "" && s.Faults.has(partitionShapes) && rng.IntN(2) == 0 {
		c.Isolate(leader)
		c.later(upTo(s.Every, rng), c.Heal)
	}
	for _, id := range c.IDs {
		if c.Node(id) != nil && rng.IntN(2) == 0 {
			c.Crash(id)
			c.Restart(id)
		}
	}
}
