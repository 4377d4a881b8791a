package sim_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/sim"
)

// Clients move to a new key after opsPerKey operations, or earlier if some outcomes are unknown.
// The time to check linearizability is exponential in the number of unknown outcomes.
const (
	opsPerKey     = 60
	unknownPerKey = 4
)

// workload runs clients against a cluster until it is stopped, and records their history.
type workload struct {
	*sim.Cluster[op, result]
	swarm sim.Swarm
	rng   *rand.Rand
	// unusual draws large commands and distant deadlines. It is nil without sim.OperationalFaults,
	// so that a seed with the other faults alone has the same clients as in release 11.
	unusual *rand.Rand
	history []porcupine.Operation
	stopped bool
	never   map[int]bool   // operations that failed definitely, and must never execute
	acked   map[int]result // acknowledged writes and cas operations
	// If readers is not zero, clients from this number on only read. They keep running when writers
	// are blocked because nothing commits.
	readers    int
	clients    int
	largeShare int           // how many of 16 commands are large
	pause      time.Duration // between two operations of a client
	ops        int
	key        int
	onKey      int // operations on the current key; unknown outcomes weigh more
	tally
}

// tally holds the statistics of a run or campaign.
type tally struct {
	ok, unknown int
	failed      int // definitely not executed
	undecided   int // histories whose linearizability check timed out
	virtual     time.Duration
	recovery    time.Duration // the longest time until a healed quorum served again
	changing    int           // runs in which the membership changed
	configs     int           // configurations committed
}

func (t *tally) add(u tally) {
	t.ok, t.unknown, t.failed, t.undecided = t.ok+u.ok, t.unknown+u.unknown, t.failed+u.failed, t.undecided+u.undecided
	t.changing, t.configs = t.changing+u.changing, t.configs+u.configs
	t.virtual, t.recovery = t.virtual+u.virtual, max(t.recovery, u.recovery)
}

// newWorkload draws the settings and clients of a run, at 3 to 50 operations per second.
func newWorkload(s sim.Swarm) *workload { return newWorkloadOn(s, nil) }

// newWorkloadOn is like newWorkload, but uses the given disks unless they are nil.
func newWorkloadOn(s sim.Swarm, disks newDisk) *workload {
	rng := rand.New(rand.NewPCG(s.Seed, 1))
	settings := raft.Settings{NoEarlyCommit: s.Seed%4 == 0, NoThrift: rng.IntN(2) == 0}
	drawCompaction(&settings, s.Seed)
	s = drawReadMode(&settings, s)
	if s.Faults&sim.Stalls != 0 {
		settings.MaxRequestBytes = core.MaxAppendBytes * 5 / 4 // two large commands fill the queue
	}
	if s.Faults&sim.Maintenance != 0 {
		settings.ChunkBytes = 16 // the state is small
	}
	w := assembleOn(s, settings, rng, disks)
	w.clients = 2 * len(w.IDs)
	perSecond := []int{3, 8, 12, 12, 50}[rng.IntN(5)]
	w.pause = time.Duration(w.clients) * time.Second / time.Duration(perSecond)
	return w
}

// drawCompaction, for half of the seeds, sets thresholds so low that logs are compacted and
// snapshots are sent constantly. It uses its own random stream.
func drawCompaction(settings *raft.Settings, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 2))
	if rng.IntN(2) == 0 {
		return
	}
	settings.SnapshotEntries = 5 + rng.IntN(16)
	settings.TrailingBytes = 1 + rng.IntN(200)
}

// drawReadMode enables lease reads for a quarter of the seeds. It uses its own random stream.
func drawReadMode(settings *raft.Settings, s sim.Swarm) sim.Swarm {
	if s.Faults&chosen.with&sim.Stops != 0 {
		return s // leases exclude this fault, which -with asks for
	}
	if rng := rand.New(rand.NewPCG(s.Seed, 3)); rng.IntN(4) == 0 {
		settings.Leases = true
		return s.Disciplined(raft.MaxDrift - 1)
	}
	return s
}

// newDisk creates a node's disk.
type newDisk func(raft.NodeID, sim.Hazards) sim.Disk

func assemble(s sim.Swarm, settings raft.Settings, rng *rand.Rand) *workload {
	return assembleOn(s, settings, rng, nil)
}

func assembleOn(s sim.Swarm, settings raft.Settings, rng *rand.Rand, disks newDisk) *workload {
	for i := range s.Nodes {
		settings.Members = append(settings.Members, raft.NodeID(fmt.Sprint("n", i+1)))
	}
	settings.CatchUp, settings.StreamSnapshots = time.Second, true
	cluster := sim.New(s.Seed, s.Nodes+s.Spare, settings, newRegisters, paddedJSON)
	if disks != nil {
		cluster = sim.NewOn(s.Seed, s.Nodes+s.Spare, settings, newRegisters, disks, paddedJSON)
	}
	w := &workload{
		Cluster: cluster, swarm: s, rng: rng,
		never: map[int]bool{}, acked: map[int]result{},
	}
	if s.Faults&sim.OperationalFaults != 0 {
		w.unusual = rand.New(rand.NewPCG(s.Seed, 4))
		w.largeShare = []int{0, 1, 2, 2, 4, 16}[w.unusual.IntN(6)]
	}
	w.Digest = digest
	return w
}

func (w *workload) client(n int) {
	if w.stopped {
		return
	}
	w.ops++
	if w.onKey++; w.onKey > opsPerKey {
		w.key, w.onKey = w.key+1, 0
	}
	o := op{id: w.ops, key: w.key, from: w.rng.IntN(5), to: w.rng.IntN(5)}
	o.kind = []string{"read", "write", "cas"}[w.rng.IntN(3)]
	if w.readers > 0 && n >= w.readers {
		o.kind = "read"
	}
	id := w.IDs[n%len(w.IDs)]
	call := w.Now()
	ended := false
	limit := requestTimeout
	if w.unusual != nil && w.unusual.IntN(4) == 0 {
		limit = distantDeadline
	}
	if w.unusual != nil && w.unusual.IntN(16) < w.largeShare {
		o.padding = w.unusual.IntN(core.MaxAppendBytes * 5 / 4)
	}
	done := func(out sim.Outcome[result]) {
		if ended {
			w.recordOutcome(o, out) // the history has it as unknown
			return
		}
		ended = true
		w.record(n, o, int64(call), out)
		w.After(w.pause, func() { w.client(n) })
	}
	switch {
	case o.kind == "read":
		w.Read(id, o, limit, done)
	default:
		w.Propose(id, o, limit, done)
	}
	// The client goes on if its node has crashed, and does not wait for a distant deadline.
	w.After(2*requestTimeout, func() { done(sim.Outcome[result]{Err: raft.ErrUnknown}) })
}

// recordOutcome records what a node has promised about a write or a cas.
func (w *workload) recordOutcome(o op, out sim.Outcome[result]) {
	switch {
	case o.kind == "read" || out.Err == raft.ErrUnknown:
	case out.Err == nil:
		w.acked[o.id] = out.Result
	default:
		w.never[o.id] = true
	}
}

func (w *workload) record(client int, o op, call int64, out sim.Outcome[result]) {
	w.Note("client %d: %+v is %+v, %v", client, o, out.Result, out.Err)
	w.recordOutcome(o, out)
	event := porcupine.Operation{ClientId: client, Input: o, Call: call, Return: int64(w.Now())}
	switch {
	case out.Err == nil:
		w.ok++
		event.Output = out.Result
	case out.Err == raft.ErrUnknown && o.kind != "read":
		w.unknown++
		w.onKey += opsPerKey / unknownPerKey
		event.Return = 1 << 62
	default:
		w.failed++
		return
	}
	w.history = append(w.history, event)
}

// recoveryLimit is how long a healed quorum may take to serve again in phase two. catchUpLimit is
// how long all nodes may take to catch up in phase three.
const (
	recoveryLimit = 30 * time.Second
	catchUpLimit  = time.Minute
	// requestTimeout is the timeout of each client request.
	requestTimeout = time.Second
)

// checkLimit bounds the linearizability check, which can be very slow if most outcomes are unknown.
// A timeout does not fail the test.
const checkLimit = 10 * time.Second

// run executes three phases. In the first, faults are injected. In the second, a quorum is healed
// and must serve. In the third, all nodes are healed, and must come to rest and agree.
func (w *workload) run() error {
	w.start()
	_ = w.Run(w.swarm.Span)
	w.stopped = true
	healthy := w.Calm(w.swarm)
	calm := w.Now()
	acked := maps.Clone(w.acked)
	served := w.requireWrites("phase two: a healed quorum serves", healthy, recoveryLimit)
	w.readAll(served)
	w.recovery = w.Now() - calm
	w.checkDurable(served, acked)

	w.Calm(w.swarm.Only(everyFault &^ sim.Wreckage))
	acked = maps.Clone(w.acked)
	served = w.requireWrites("phase three: every healed node serves", w.IDs, catchUpLimit)
	w.checkDurable(served, acked)
	w.requireRest()
	w.requireService()
	w.checkMachines()
	w.checkHistory()
	w.finishTally()
	return w.Err()
}

// finishTally records the run's duration and configuration count.
func (w *workload) finishTally() {
	w.virtual, w.configs = w.Now(), w.Configurations()
	if w.configs > 0 {
		w.changing = 1
	}
}

// start starts the clients and the fault injection.
func (w *workload) start() {
	for n := range w.clients {
		w.client(n)
	}
	if w.unusual != nil {
		w.operators(w.unusual)
	}
	w.Weather(w.swarm)
}

// requireWrites retries a write at each node until it succeeds, and returns the nodes where it did.
// It reports a violation of rule unless all members among them succeed within limit.
func (w *workload) requireWrites(rule string, ids []raft.NodeID, limit time.Duration) (served []raft.NodeID) {
	over := false
	for _, id := range ids {
		w.retry(func(done func(sim.Outcome[result])) {
			if !over {
				w.ops++
				w.Propose(id, op{id: w.ops, key: -1, kind: "write"}, requestTimeout, done)
			}
		}, func(sim.Outcome[result]) { served = append(served, id) })
	}
	missing := func(id raft.NodeID) bool { return !slices.Contains(served, id) && w.Serves(id) }
	if !w.RunUntil(limit, func() bool { return len(served) > 0 && !slices.ContainsFunc(ids, missing) }) {
		w.Violate(rule, "only %v of %v served a write within %v", served, ids, limit)
	}
	over = true
	return served
}

// readAll reads every key at a random one of the nodes, and adds the reads to the history.
func (w *workload) readAll(ids []raft.NodeID) {
	if w.Err() != nil {
		return
	}
	open := w.key + 1
	for key := range open {
		call, o := w.Now(), op{key: key, kind: "read"}
		w.retry(func(done func(sim.Outcome[result])) {
			id := ids[w.rng.IntN(len(ids))]
			if leader := w.Leader(); leader != "" && !w.Serves(id) { // removed meanwhile
				id = leader
			}
			w.Read(id, o, requestTimeout, done)
		}, func(out sim.Outcome[result]) {
			w.record(w.clients, o, int64(call), out)
			open--
		})
	}
	if !w.RunUntil(recoveryLimit, func() bool { return open == 0 }) {
		w.Violate("phase two: everything is readable", "%d keys could not be read within %v", open, recoveryLimit)
	}
}

// retry repeats a request until it succeeds.
func (w *workload) retry(submit func(done func(sim.Outcome[result])), then func(sim.Outcome[result])) {
	submit(func(out sim.Outcome[result]) {
		if out.Err == nil {
			then(out)
			return
		}
		w.After(100*time.Millisecond, func() { w.retry(submit, then) })
	})
}

// checkDurable checks that the nodes have applied all acknowledged operations. Each node must have
// served a request since those were acknowledged.
func (w *workload) checkDurable(ids []raft.NodeID, acked map[int]result) {
	if w.Err() != nil {
		return
	}
	for _, id := range ids {
		m := w.Machine(id).(*registers)
		for _, o := range slices.Sorted(maps.Keys(acked)) {
			if got, ok := m.done[o]; !ok || got != acked[o] {
				w.Violate("what is acknowledged is durable", "node %s has result %v for operation %d, but the client got %v", id, got, o, acked[o])
			}
		}
	}
}

// checkMachines checks that no node executed an operation that failed definitely, was never
// submitted, or had already been executed. All nodes must be running.
func (w *workload) checkMachines() {
	if w.Err() != nil {
		return
	}
	for _, id := range w.IDs {
		m := w.Machine(id).(*registers)
		for _, o := range slices.Sorted(maps.Keys(m.done)) {
			if w.never[o] || o > w.ops {
				w.Violate("no phantom operations", "node %s executed operation %d, which failed definitely or was never submitted", id, o)
			}
		}
		if m.twice > 0 {
			w.Violate("exactly once", "node %s was given %d operations twice", id, m.twice)
		}
	}
}

func (w *workload) checkHistory() {
	if w.Err() != nil {
		return
	}
	switch porcupine.CheckOperationsTimeout(model, w.history, checkLimit) {
	case porcupine.Illegal:
		w.Violate("linearizable", "the history of %d operations has no linearization", len(w.history))
	case porcupine.Unknown:
		w.undecided++
	}
}
