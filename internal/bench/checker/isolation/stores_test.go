package isolation_test

import (
	"cmp"
	"flag"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

// store simulates a store that satisfies one consistency model and no stronger one. Each step picks
// a random transaction and runs its next micro-operation, or all of them.
type store struct {
	model     isolation.Model // "" for none at all
	registers bool
	keys      int // the number of active keys
	writes    int // mean writes per key before the keys are replaced
	draws     *rand.Rand
	states    []map[int][]int // after each commit
	dirty     map[int][]int   // includes uncommitted writes
	locked    map[int]bool    // keys that a transaction in progress writes
	written   int
	clients   int   // the number of processes so far
	free      []int // idle processes
}

// job is a transaction in progress.
type job struct {
	op       *isolation.Transaction
	ops      []isolation.MicroOp // with what was read so far
	next     int
	snapshot int
	undo     map[int][]int // the previous values of the keys that it writes
	lost     bool          // the client has timed out
}

func newStore(model isolation.Model, registers bool, seed uint64) *store {
	return &store{
		model: model, registers: registers, keys: 4, writes: 10,
		draws:  rand.New(rand.NewPCG(seed, 0)),
		states: []map[int][]int{{}}, dirty: map[int][]int{}, locked: map[int]bool{},
	}
}

func (s *store) latest() map[int][]int { return s.states[len(s.states)-1] }

// run returns the history and the final value of each key.
func (s *store) run(count int) (transactions, map[int]int) {
	all := make(transactions, count)
	var busy []*job
	for begun, event := 0, 0; begun < count || len(busy) > 0; event++ {
		if begun < count && len(busy) < 5 && s.draws.IntN(2) == 0 {
			all[begun] = txn(event, event, s.request()...)
			busy = append(busy, s.begin(&all[begun]))
			begun++
			continue
		}
		if len(busy) == 0 {
			continue
		}
		n := s.draws.IntN(len(busy))
		j := busy[n]
		outcome := s.step(j)
		if outcome == "" {
			continue
		}
		busy = slices.Delete(busy, n, n+1)
		if !j.lost {
			j.op.Outcome, j.op.Returned.Index = outcome, event
			s.free = append(s.free, j.op.Process)
		}
		if j.op.Outcome == history.OK {
			j.op.MicroOps = j.ops
		}
	}
	last := map[int]int{}
	maps.Copy(s.dirty, s.latest()) // only one of them was used
	for key, values := range s.dirty {
		if len(values) > 0 {
			last[key] = values[len(values)-1]
		}
	}
	return all, last
}

func (s *store) request() (ops []isolation.MicroOp) {
	for range 1 + s.draws.IntN(4) {
		key := s.written/(2*s.keys*s.writes)*s.keys + s.draws.IntN(s.keys)
		s.written++ // counts reads too
		switch {
		case s.draws.IntN(2) == 0:
			ops = append(ops, isolation.MicroOp{F: isolation.Read, Key: key})
		case s.registers:
			ops = append(ops, w(key, s.written))
		default:
			ops = append(ops, app(key, s.written))
		}
	}
	return ops
}

func (s *store) begin(t *isolation.Transaction) *job {
	j := &job{op: t, ops: slices.Clone(t.MicroOps), snapshot: len(s.states) - 1}
	j.snapshot -= s.draws.IntN(min(len(s.states), 10))
	if len(s.free) == 0 {
		s.free = append(s.free, s.clients)
		s.clients++
	}
	t.Process, s.free = s.free[0], s.free[1:]
	if j.lost = s.draws.IntN(20) == 0; j.lost {
		t.Outcome = history.Info
	}
	return j
}

// step advances a transaction. It returns the outcome, or "" if the transaction has not finished.
func (s *store) step(j *job) history.Outcome {
	switch s.model {
	case "", isolation.ReadUncommitted:
		return s.stepDirty(j)
	case isolation.StrictSerializable:
		for range len(j.ops) - 1 {
			s.stepDirty(j)
		}
		return s.stepDirty(j)
	case isolation.Serializable:
		if slices.ContainsFunc(j.ops, isWrite) {
			j.snapshot = len(s.states) - 1
		}
		for range j.ops {
			s.read(j, s.states[j.snapshot])
		}
	case isolation.SnapshotIsolation:
		s.read(j, s.states[j.snapshot])
	case isolation.ReadCommitted:
		if !s.lock(j) {
			return ""
		}
		s.read(j, s.latest())
	}
	if j.next < len(j.ops) {
		return ""
	}
	s.unlock(j)
	return s.commit(j)
}

func isWrite(m isolation.MicroOp) bool { return m.F != isolation.Read }

// read does the next micro-operation if it is a read. A transaction sees its own writes, too.
func (s *store) read(j *job, state map[int][]int) {
	m := &j.ops[j.next]
	if m.F == isolation.Read {
		values := state[m.Key]
		for _, earlier := range j.ops[:j.next] {
			if isWrite(earlier) && earlier.Key == m.Key {
				values = s.write(values, earlier)
			}
		}
		m.Value = values
	}
	j.next++
}

func (s *store) write(values []int, m isolation.MicroOp) []int {
	if s.registers {
		return []int{m.Value.(int)}
	}
	return append(slices.Clip(values), m.Value.(int))
}

// commit makes all writes visible at once, unless the transaction aborts.
func (s *store) commit(j *job) history.Outcome {
	now := maps.Clone(s.latest())
	for _, m := range j.ops {
		if !isWrite(m) {
			continue
		}
		old := s.states[j.snapshot][m.Key]
		if s.model == isolation.SnapshotIsolation && !slices.Equal(old, s.latest()[m.Key]) {
			return history.Fail // first committer wins
		}
		now[m.Key] = s.write(now[m.Key], m)
	}
	if s.draws.IntN(20) == 0 {
		return history.Fail
	}
	s.states = append(s.states, now)
	return history.OK
}

// lock locks the keys that a transaction writes. It returns false if another transaction holds one
// of them.
func (s *store) lock(j *job) bool {
	if j.undo != nil {
		return true
	}
	undo := map[int][]int{}
	for _, m := range j.ops {
		if isWrite(m) && s.locked[m.Key] {
			return false
		}
		if isWrite(m) {
			undo[m.Key] = s.dirty[m.Key]
		}
	}
	for key := range undo {
		s.locked[key] = true
	}
	j.undo = undo
	return true
}

func (s *store) unlock(j *job) {
	for key := range j.undo {
		delete(s.locked, key)
	}
}

// stepDirty runs a micro-operation whose effect is visible immediately. It takes write locks,
// unless the store satisfies no model.
func (s *store) stepDirty(j *job) history.Outcome {
	if s.model != "" && !s.lock(j) {
		return ""
	}
	m := &j.ops[j.next]
	if isWrite(*m) {
		s.dirty[m.Key] = s.write(s.dirty[m.Key], *m)
	} else {
		m.Value = s.dirty[m.Key]
	}
	if j.next++; j.next < len(j.ops) {
		return ""
	}
	s.unlock(j)
	if s.model != "" && s.draws.IntN(20) == 0 {
		maps.Copy(s.dirty, j.undo)
		return history.Fail
	}
	return history.OK
}

var sizeFlag = flag.Int("transactions", 0,
	"how many transactions a large history has; 0 means 20,000, or fewer with -short")

var historiesFlag = flag.Uint64("histories", 0,
	"how many histories of each simulated store are judged; 0 means 200, or fewer with -short")

// There are no false positives: each store satisfies its own model. A minimum share of its
// histories must violate the next stronger model; registers reveal less than lists.
func TestSimulatedStores(t *testing.T) {
	for _, test := range []struct {
		model, next      isolation.Model
		lists, registers float64
	}{
		{"", isolation.ReadUncommitted, 0.9, 0.8},
		{isolation.ReadUncommitted, isolation.ReadCommitted, 0.8, 0.8},
		{isolation.ReadCommitted, isolation.SnapshotIsolation, 0.7, 0.6},
		{isolation.SnapshotIsolation, isolation.Serializable, 0.5, 0.5},
		{isolation.Serializable, isolation.StrictSerializable, 0.9, 0.9},
		{isolation.StrictSerializable, "", 0, 0},
	} {
		t.Run(string(test.model)+" lists", func(t *testing.T) {
			judgeStores(t, test.model, test.next, false, test.lists)
		})
		t.Run(string(test.model)+" registers", func(t *testing.T) {
			judgeStores(t, test.model, test.next, true, test.registers)
		})
	}
}

func judgeStores(t *testing.T, model, next isolation.Model, registers bool, share float64) {
	t.Parallel()
	histories := cmp.Or(*historiesFlag, short.Runs[uint64](200))
	broken := 0
	for seed := range histories {
		all, last := newStore(model, registers, seed).run(60)
		c := isolation.Checker{Models: []isolation.Model{model}, Last: last}
		if got := c.Check(all); model != "" && got.Verdict != checker.Valid {
			a := got.Anomalies[0]
			t.Fatalf("seed %d: %s\n%s", seed, a.Name, strings.Join(a.Story.Strings(), "\n"))
		}
		c.Models[0] = next
		got := c.Check(all)
		if got.Verdict == checker.Invalid {
			broken++
		}
		for _, a := range got.Anomalies {
			if len(a.Ops) == 0 {
				t.Fatalf("seed %d: %s has no operations", seed, a.Name)
			}
		}
	}
	t.Logf("%s is violated in %d of %d histories", next, broken, histories)
	if float64(broken) < share*float64(histories) {
		t.Errorf("%s is violated in %d of %d histories", next, broken, histories)
	}
}
