package core

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
)

// The safety properties of Figure 3 hold on a network that loses, duplicates and reorders, and with
// nodes that crash at any step of a batch.
func TestFigure3(t *testing.T) {
	total := 0
	for seed := range short.Runs[uint64](100) {
		c := newCluster(t, seed)
		for c.now < 4*time.Second && !t.Failed() {
			c.step()
		}
		if c.checkRecovered(); t.Failed() {
			return
		}
		total += len(c.committed)
	}
	if total < 5_000/short.Step() {
		t.Errorf("only %d entries were committed", total)
	}
}

// cluster runs plain Raft with network faults and crashes. The faults stop for the last second.
type cluster struct {
	*testing.T
	seed    uint64
	random  *rand.Rand
	now     time.Duration
	ids     []NodeID
	nodes   map[NodeID]*Core
	disks   map[NodeID]*disk
	network []Message
	cutOff  NodeID
	loss    float64
	crashes float64

	leaders   map[Term]NodeID
	committed []Entry
	knownIn   []Term // for each committed entry, the term of the first node that applied it
}

type disk struct {
	HardState
	log []Entry
}

func newCluster(t *testing.T, seed uint64) *cluster {
	random := rand.New(rand.NewPCG(seed, 0))
	c := &cluster{
		T: t, seed: seed, random: random, ids: five[:3+2*random.IntN(2)], nodes: map[NodeID]*Core{},
		disks: map[NodeID]*disk{}, leaders: map[Term]NodeID{},
		loss: random.Float64() * 0.4, crashes: random.Float64() * 0.004,
	}
	for _, id := range c.ids {
		c.disks[id] = &disk{}
		c.start(id)
	}
	return c
}

func (c *cluster) start(id NodeID) {
	n := New(id, Configuration{Voters: c.ids}, c.disks[id].HardState, c.random.Uint64())
	n.Now = c.now
	n.Load(c.disks[id].log)
	c.nodes[id] = n
}

func (c *cluster) violated(format string, args ...any) {
	c.Errorf("seed %d at %v: %s", c.seed, c.now, fmt.Sprintf(format, args...))
}

// step advances the simulation by two milliseconds.
func (c *cluster) step() {
	c.now += 2 * time.Millisecond
	if c.random.IntN(200) == 0 {
		c.cutOff = append(slices.Clip(c.ids), "", "")[c.random.IntN(len(c.ids)+2)] // often no node
	}
	late := c.random.IntN(len(c.network)/2 + 1)
	if c.now > 3*time.Second {
		c.loss, c.crashes, c.cutOff, late = 0, 0, "", 0
	}
	c.random.Shuffle(len(c.network), func(i, j int) { c.network[i], c.network[j] = c.network[j], c.network[i] })
	due := c.network[late:]
	c.network = append([]Message(nil), c.network[:late]...)
	for _, m := range due {
		if m.To != c.cutOff && m.From != c.cutOff {
			c.runNode(m.To, func(n *Core) { n.Step(m) })
		}
	}
	for _, id := range c.ids {
		c.runNode(id, func(n *Core) {
			if n.Tick(); c.random.IntN(10) == 0 {
				n.Append(Entry{Command: fmt.Append(nil, c.now)})
			}
		})
	}
}

// runNode gives a node an input and processes its batch. The node may crash before each step.
func (c *cluster) runNode(id NodeID, do func(*Core)) {
	n, d := c.nodes[id], c.disks[id]
	n.Now = c.now
	term, leads, last, lastTerm := n.Term, n.Leading() != nil, n.Log.Last(), n.Log.LastTerm()
	do(n)
	if leads && n.Leading() != nil && n.Term == term && !n.Log.Has(last, lastTerm) {
		c.violated("leader append-only: %s has replaced entries of its log in term %d", id, term)
	}
	b := n.TakeBatch()
	for _, next := range []func(){
		func() {
			if b.HardState != nil {
				d.HardState = *b.HardState
			}
		},
		func() {
			if len(b.Entries) > 0 {
				d.log = append(d.log[:b.Entries[0].Index-1:b.Entries[0].Index-1], b.Entries...)
			}
		},
		func() { n.EntriesSaved(b.Entries) },
		func() { c.send(b.Messages) },
		func() { c.check(n, b.Committed) },
	} {
		if c.random.Float64() < c.crashes {
			c.start(id)
			return
		}
		next()
	}
}

func (c *cluster) send(messages []Message) {
	for _, m := range messages {
		for copies := 0; copies < 3 && c.random.Float64() >= c.loss; copies++ {
			c.network = append(c.network, m)
			if c.random.IntN(5) > 0 {
				break
			}
		}
	}
}

func (c *cluster) check(n *Core, applied []Entry) {
	for _, e := range applied {
		if int(e.Index) > len(c.committed) {
			c.committed, c.knownIn = append(c.committed, e), append(c.knownIn, n.Term)
		} else if !equal(c.committed[e.Index-1], e) {
			c.violated("State Machine Safety: %s applies %v", n.ID, e)
		}
	}
	if n.Leading() == nil {
		return
	}
	if other, known := c.leaders[n.Term]; known {
		if other != n.ID {
			c.violated("Election Safety: %s and %s lead term %d", n.ID, other, n.Term)
		}
		return
	}
	c.leaders[n.Term] = n.ID
	for i, e := range c.committed {
		if c.knownIn[i] < n.Term && !n.Log.Has(e.Index, e.Term) {
			c.violated("Leader Completeness: %s has no entry %d of term %d", n.ID, e.Index, e.Term)
		}
	}
	for _, id := range c.ids {
		c.checkMatching(&n.Log, &c.nodes[id].Log)
	}
}

// checkMatching checks Log Matching: two logs are identical up to their last common entry.
func (c *cluster) checkMatching(a, b *Log) {
	same := false
	for i := min(a.Last(), b.Last()); i > 0; i-- {
		x, y := a.entries[i-1], b.entries[i-1]
		if same = same || x.Term == y.Term; same && !equal(x, y) {
			c.violated("Log Matching: %v and %v", x, y)
			return
		}
	}
}

func equal(a, b Entry) bool {
	return a.Index == b.Index && a.Term == b.Term && string(a.Command) == string(b.Command)
}

// checkRecovered checks that every node has a leader and has caught up after the faults stop.
func (c *cluster) checkRecovered() {
	for _, id := range c.ids {
		if n := c.nodes[id]; int(n.Commit)+30 < len(c.committed) || n.LeaderID() == "" {
			c.violated("%s has %d of %d entries, and follows %q", id, n.Commit, len(c.committed), n.LeaderID())
		}
	}
}
