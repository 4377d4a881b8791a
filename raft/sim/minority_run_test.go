package sim_test

import (
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/raft"
	"maelraft/raft/sim"
)

// condition is the state of the minority in one run of a plan.
type condition string

const (
	faulty condition = "faulty"
	dead   condition = "dead"
	sound  condition = "sound"
)

const (
	// requestInterval is the mean time between two requests. Clients do not wait for replies, so
	// twin runs get the same requests at the same times.
	requestInterval = 25 * time.Millisecond
	// largeInterval is the time between two large commands, if the load includes any. A leader on a
	// thin link must get some during handoverGrace, or it could not know that it is too slow.
	largeInterval = 2 * time.Second
	// warmUp is how long the load runs before the faults, so that the timeouts have adapted.
	warmUp = time.Second
	// A gradual fault doubles at each of growthSteps steps, one in each growthInterval.
	growthSteps, growthInterval = 4, time.Second
	// window is how long requests are measured once the faults have their full size.
	window = 4 * time.Second
	// outageLimit ends the wait for a cluster that does not serve.
	outageLimit = 30 * time.Second
)

// trial is one run of a plan.
type trial struct {
	*sim.Cluster[op, result]
	plan
	condition condition
	disks     map[raft.NodeID]*restingFiles // only for damage at rest
	minority  []raft.NodeID
	others    []raft.NodeID // the running nodes outside the minority, which get the load
	load      *rand.Rand    // nil while the load is stopped
	measuring bool          // new requests count for the figures
	pending   int           // measured requests without an outcome
	requests  int
	written   int           // the bytes of all submitted commands, as entries
	acked     []int         // the IDs of acknowledged writes
	servedAt  time.Duration // when the latest acknowledged write was submitted
	largeAt   time.Duration // when the load last had a large command
	figures
}

// runTrial runs a plan. A violation of a safety rule is in the result's Err.
func runTrial(p plan, c condition, trace func(string)) *trial {
	t := &trial{plan: p, condition: c}
	if p.scenario == damageAtRest {
		t.disks = map[raft.NodeID]*restingFiles{}
		t.Cluster = sim.NewOn(
			p.seed, p.voters, p.settings, newLedger, t.newRestingFiles, depositCodec)
	} else {
		t.Cluster = sim.New(p.seed, p.voters, p.settings, newLedger, depositCodec)
	}
	t.Network.Latency, t.Trace = p.latency, trace
	if t.assignRoles(); t.Err() != nil {
		return t
	}
	t.load = rand.New(rand.NewPCG(p.seed, streamLoad))
	t.nextRequest()
	_ = t.Run(warmUp)
	t.writeMissedCommands()
	switch p.scenario {
	case thinMajority:
		t.runThinMajority()
	case damageAtRest:
		t.runDamage()
	default:
		t.runSlowMinority()
	}
	t.measureTraffic()
	t.checkAcknowledged()
	return t
}

// assignRoles waits for a leader, and chooses the minority.
func (t *trial) assignRoles() {
	rng := rand.New(rand.NewPCG(t.seed, streamRoles))
	ids := slices.Clone(t.IDs)
	rng.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	t.mustWrite(ids[0], smallDeposit)
	if t.transfer {
		t.Transfer(ids[0], ids[0], requestTimeout, func(sim.Outcome[result]) {})
		_ = t.Run(requestTimeout)
		t.mustWrite(ids[0], smallDeposit)
	}
	leader := t.Leader()
	ids = slices.DeleteFunc(ids, func(id raft.NodeID) bool { return id == leader })
	if t.withLeader {
		ids = slices.Insert(ids, 0, leader)
	} else {
		ids = append(ids, leader)
	}
	t.minority, t.others = ids[:len(t.faults)], slices.Clone(ids[len(t.faults):])
}

// nextRequest submits a read or a write to a random node outside the minority, and schedules the
// next request.
func (t *trial) nextRequest() {
	if t.load == nil {
		return
	}
	id := t.others[t.load.IntN(len(t.others))]
	switch isRead := t.load.IntN(2) == 0; {
	case isRead:
		t.requests++
		t.Read(id, deposit(0, smallDeposit), requestTimeout, t.timer(&t.reads))
	case t.bulk == largeCommands && t.Now() >= t.largeAt+largeInterval:
		t.largeAt = t.Now()
		t.writeLarge(id)
	default:
		t.write(id, smallDeposit, t.timer(&t.writes))
	}
	t.After(time.Duration(t.load.Int64N(int64(2*requestInterval))), t.nextRequest)
}

// writeLarge submits a large command. A leader on a thin link gets it from a client of its own: if
// a follower forwards it, no node can tell which end of that link is thin
// (docs/cluster/reference/protocol.md).
func (t *trial) writeLarge(id raft.NodeID) {
	leader := t.Leader()
	if i := slices.Index(t.minority, leader); i >= 0 && t.faults[i].Bandwidth > 0 {
		t.write(leader, t.size, func(sim.Outcome[result]) {})
		return
	}
	t.write(id, t.size, t.timer(&t.writes))
}

// timer returns the callback of a request that starts now. A failed request counts with the whole
// timeout, so that a quick refusal does not improve the figures.
func (t *trial) timer(took *latencies) func(sim.Outcome[result]) {
	if !t.measuring {
		return func(sim.Outcome[result]) {}
	}
	start := t.Now()
	t.pending++
	return func(o sim.Outcome[result]) {
		t.pending--
		latency := t.Now() - start
		if o.Err != nil {
			t.failed++
			latency = requestTimeout
		}
		*took = append(*took, latency)
	}
}

func (t *trial) write(id raft.NodeID, size int, done func(sim.Outcome[result])) {
	t.requests++
	t.written += sim.EntryBytes + size
	d, start := deposit(t.requests, size), t.Now()
	t.Propose(id, d, requestTimeout, func(o sim.Outcome[result]) {
		if o.Err == nil {
			t.acked, t.servedAt = append(t.acked, d.id), max(t.servedAt, start)
		}
		done(o)
	})
}

// tryWrite repeats a write at a node until it succeeds, and reports whether it did within limit.
func (t *trial) tryWrite(id raft.NodeID, size int, limit time.Duration) (served bool) {
	for end := t.Now() + limit; !served && t.Now() < end && t.Err() == nil; {
		ended := false
		t.write(id, size, func(o sim.Outcome[result]) { ended, served = true, o.Err == nil })
		if t.RunUntil(2*requestTimeout, func() bool { return ended }); !served {
			_ = t.Run(requestInterval)
		}
	}
	return served
}

func (t *trial) mustWrite(id raft.NodeID, size int) {
	if !t.tryWrite(id, size, outageLimit) {
		t.Violate("a sound majority serves", "%s served no write within %v", id, outageLimit)
	}
}

// writeMissedCommands crashes the minority and writes the large commands that it is to miss.
func (t *trial) writeMissedCommands() {
	if t.missedCommands() == 0 {
		return
	}
	for _, id := range t.minority {
		t.Crash(id)
	}
	for range t.missedCommands() {
		t.mustWrite(t.others[len(t.others)-1], t.size)
	}
	_ = t.Run(time.Second) // a snapshot takes time to write
}

// startFaults puts the minority into its condition, and returns once the faults have their full
// size.
func (t *trial) startFaults() {
	steps := 0
	if t.gradual {
		steps = growthSteps
	}
	for step := steps; step >= 0; step-- {
		for i, id := range t.minority {
			s := t.faults[i]
			s.Delay, s.Sync = s.Delay>>step, s.Sync>>step
			t.setCondition(id, s)
		}
		if step > 0 {
			_ = t.Run(growthInterval)
		}
	}
}

func (t *trial) setCondition(id raft.NodeID, s sim.Slowness) {
	switch t.condition {
	case dead:
		t.Crash(id)
		return
	case faulty:
		t.Slow(id, s)
	}
	t.Restart(id)
}

// runSlowMinority measures the requests, and then a failover if a sound majority would remain.
func (t *trial) runSlowMinority() {
	t.measuring = t.scenario == slowFollowers
	t.startFaults()
	if t.scenario == slowLeader {
		t.awaitHandover()
	}
	t.measuring = true
	t.minorityLeads = slices.Contains(t.minority, t.Leader())
	_ = t.Run(window)
	t.measuring = false
	t.RunUntil(2*requestTimeout, func() bool { return t.pending == 0 })
	leader := t.Leader()
	t.minorityLeads = t.minorityLeads || slices.Contains(t.minority, leader)
	if slices.Contains(t.others, leader) && len(t.others)-1 > t.voters/2 {
		t.kill(leader)
		t.failover = t.outage()
	}
}

// awaitHandover gives a slow leader its time. If the other slow node succeeds it, that one gets
// longer, because the followers replace each further slow leader later than the last.
func (t *trial) awaitHandover() {
	_ = t.Run(handoverGrace)
	if slices.Contains(t.minority[1:], t.Leader()) {
		_ = t.Run(2 * handoverGrace)
	}
}

// runThinMajority leaves only a bare majority, which includes the follower on the thin link.
func (t *trial) runThinMajority() {
	for range t.voters / 2 {
		t.kill(t.others[0]) // the leader is the last
	}
	t.startFaults()
	t.resumption = t.outage()
	_ = t.Run(time.Second) // for copies that are sent late
}

func (t *trial) kill(id raft.NodeID) {
	t.Crash(id)
	t.others = slices.DeleteFunc(t.others, func(other raft.NodeID) bool { return other == id })
}

// outage returns the time until a write that is submitted from now on is acknowledged.
func (t *trial) outage() time.Duration {
	start := t.Now()
	t.RunUntil(outageLimit, func() bool { return t.servedAt > start })
	return t.Now() - start
}

// measureTraffic finds the link that was sent the most bytes.
func (t *trial) measureTraffic() {
	t.needed = neededBytes(t.written, t.requests, t.Now())
	for _, from := range t.IDs {
		for _, to := range t.IDs {
			if sent := t.BytesSent(from, to); sent > t.sent {
				t.sent, t.busiest = sent, string(from+">"+to)
			}
		}
	}
}

// checkAcknowledged ends the load and the slowness. Every running node must then serve, and have
// every acknowledged write.
func (t *trial) checkAcknowledged() {
	t.load = nil
	for _, id := range t.minority {
		t.Slow(id, sim.Slowness{})
	}
	for _, id := range slices.Concat(t.others, t.minority) {
		if t.Node(id) == nil {
			continue
		}
		acked := t.acked
		if t.mustWrite(id, smallDeposit); t.Err() != nil {
			return
		}
		for _, n := range acked {
			if !t.Machine(id).Query(deposit(n, 0)).matched {
				t.Violate("what is acknowledged is durable", "node %s lacks write %d", id, n)
			}
		}
	}
}
