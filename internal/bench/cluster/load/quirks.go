package load

import (
	"math/rand/v2"
	"strconv"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/workload"
)

// processLimit is how many processes may touch one key in Maelstrom.
const processLimit = 20

// Shared is a workload that Maelstrom runs in blocks of threads, where the threads of a block share
// one key. Only lin-kv is such a workload.
type Shared interface {
	// NextFor returns a thread's next operation on a key. If reads is set, the operation is a read.
	NextFor(key int, reads bool, draws *rand.Rand) workload.Operation
}

// quirks is the planner that picks threads as Jepsen does. It picks a block at random, then its
// readers or its writers at random, then the first free thread at or after an index that rotates
// over all threads and the nemesis, or else the first free thread. Without blocks, this is
// round-robin. With blocks and idle threads, it nearly always picks the first thread of a half, and
// therefore the first node.
type quirks struct {
	workload workload.Workload
	shared   Shared // nil if there are no blocks
	nodes    int
	threads  int
	choice   *rand.Rand
	draws    []*rand.Rand // by thread, or one
	blocks   []*block
	nextKey  int
	rotation int // where the search for a free thread starts
}

// block is the state of the threads that share a key.
type block struct {
	key     int
	touched map[int]bool // processes that used the key
}

func newQuirks(r *Run, choice *rand.Rand) *quirks {
	q := &quirks{
		workload: r.workload, nodes: len(r.cluster.Nodes()), threads: r.Threads,
		choice: choice,
	}
	q.shared, _ = r.workload.(Shared)
	if q.shared == nil {
		q.draws = []*rand.Rand{clock.Stream(r.Seed, "operations", "")}
		return q
	}
	for id := range r.Threads {
		q.draws = append(q.draws, clock.Stream(r.Seed, "operations", strconv.Itoa(id)))
	}
	for range r.Threads / (2 * q.nodes) {
		q.blocks = append(q.blocks, &block{})
		q.renew(q.blocks[len(q.blocks)-1])
	}
	return q
}

// renew gives a block its next key.
func (q *quirks) renew(b *block) {
	b.key, b.touched = q.nextKey, map[int]bool{}
	q.nextKey++
}

func (q *quirks) next(threads []*thread, _ int) (*thread, workload.Operation) {
	if q.shared == nil {
		return q.pick(threads), q.workload.Next(q.draws[0])
	}
	size := 2 * q.nodes
	var pools [][]*thread
	for i := range q.blocks {
		if pool := q.pool(i, threads[i*size:(i+1)*size]); pool != nil {
			pools = append(pools, pool)
		}
	}
	t := q.pick(pools[q.choice.IntN(len(pools))])
	// Maelstrom compares absolute thread numbers, so only the first block has readers.
	key := q.key(q.blocks[t.id/size], threads[t.id/size*size:][:size])
	return t, q.shared.NextFor(key, t.id < q.nodes, q.draws[t.id])
}

// key returns the key for a block's next operation. It switches to a new key if the current one
// would be used by more than processLimit processes.
func (q *quirks) key(b *block, threads []*thread) int {
	touch := func() {
		for _, t := range threads {
			b.touched[t.process] = true
		}
	}
	touch()
	if len(b.touched) > processLimit {
		q.renew(b)
		touch()
	}
	return b.key
}

func (q *quirks) pick(pool []*thread) *thread {
	from := q.rotation
	q.rotation = (q.rotation + 1) % (q.threads + 1)
	for _, t := range pool {
		if t.free && t.id >= from {
			return t
		}
	}
	return nthFree(pool, 0)
}

// pool returns the half of a block that acts next, or nil if all are busy.
func (q *quirks) pool(index int, block []*thread) []*thread {
	if index > 0 {
		if nthFree(block, 0) == nil {
			return nil
		}
		return block
	}
	halves := [][]*thread{block[:q.nodes], block[q.nodes:]}
	first := q.choice.IntN(2)
	for _, half := range [][]*thread{halves[first], halves[1-first]} {
		if nthFree(half, 0) != nil {
			return half
		}
	}
	return nil
}
