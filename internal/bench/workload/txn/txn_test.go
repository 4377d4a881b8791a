package txn_test

import (
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/txn"
	"maelraft/internal/testkit/short"
)

func options(seed uint64, operations int, gap time.Duration) load.Options {
	return load.Options{
		Workload: "txn", Seed: seed, Operations: operations, Threads: 8, Gap: gap,
		Patience: 5 * time.Second, Settle: 10 * time.Second, Reusable: true,
	}
}

// withModel returns a workload that checks against the given model.
func withModel(m isolation.Model, registers bool, writesPerKey int) func([]string) workload.Workload {
	return func([]string) workload.Workload {
		o := txn.Defaults()
		o.Models, o.WritesPerKey = []isolation.Model{m}, writesPerKey
		if registers {
			return txn.RWRegister(o)
		}
		return txn.ListAppend(o)
	}
}

// Correct nodes are valid under the faults that they must survive: all faults for the node that
// keeps its state in lin-kv, and all but kills for the node that gossips.
func TestCorrectNodesAreValid(t *testing.T) {
	faults := benchtest.Weather{
		Delay: 2 * time.Millisecond, Partition: 300 * time.Millisecond, Duplicate: true,
	}
	kills := faults
	kills.Kill = 500 * time.Millisecond
	keep := func(registers bool) benchtest.Program {
		return func(p *benchtest.Peer) benchtest.Process { return storeNode{p, registers} }
	}
	for _, test := range []struct {
		name      string
		model     isolation.Model
		registers bool
		faults    benchtest.Weather
		program   benchtest.Program
	}{
		{"lists", isolation.StrictSerializable, false, kills, keep(false)},
		{"registers", isolation.StrictSerializable, true, kills, keep(true)},
		{"committed registers", isolation.ReadCommitted, true, faults, newGossiper},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			for seed := range benchtest.Seeds(short.Runs[uint64](100)) {
				c := benchtest.NewCluster(3, test.faults, test.program)
				r := benchtest.Judge(t, c, withModel(test.model, test.registers, 4),
					options(seed, 150, 10*time.Millisecond))
				if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid {
					t.Fatalf("seed %d: %+v", seed, r)
				}
			}
		})
	}
}

// trial is a store with defects, the model that it is checked against, and the expected results.
type trial struct {
	name      string
	defects   defects
	model     isolation.Model
	registers bool
	official  checker.Verdict
	want      []string
	slow      bool
}

func (s trial) judge(t *testing.T, seed uint64) {
	r := benchtest.Judge(t, newCluster(s.defects, s.registers),
		withModel(s.model, s.registers, workload.WritesPerKey), options(seed, 500, time.Millisecond/2))
	missed := func(name string) bool { return r.Strict.Counts[name] == 0 }
	if valid := r.Strict.Verdict == checker.Valid; valid != (s.want == nil) ||
		slices.ContainsFunc(s.want, missed) {
		t.Errorf("seed %d, strict: %s %v", seed, r.Strict.Verdict, r.Strict.Counts)
	}
	if r.Official.Verdict != s.official {
		t.Errorf("seed %d, official: %s %v", seed, r.Official.Verdict, r.Official.Counts)
	}
}

// The strict check reports typical bugs, whether or not Maelstrom finds them. Anomalies that the
// model allows are not reported.
func TestDefectsAreReported(t *testing.T) {
	for _, test := range []trial{
		{"right lists", defects{}, isolation.StrictSerializable, false, checker.Valid, nil, false},
		{"right registers", defects{}, isolation.StrictSerializable, true, checker.Valid, nil, true},
		{
			"alone",
			defects{alone: true},
			isolation.ReadCommitted, true, checker.Valid,
			[]string{txn.Disagree},
			true,
		},
		{
			"alone, strict",
			defects{alone: true},
			isolation.StrictSerializable, true, checker.Invalid,
			[]string{txn.Disagree},
			true,
		},
		{
			"piecemeal",
			defects{interleaves: true},
			isolation.ReadCommitted, true, checker.Invalid,
			[]string{isolation.IntermediateRead},
			true,
		},
		{
			"keeps writes",
			defects{keepsAbortedWrites: true},
			isolation.ReadCommitted, true, checker.Invalid,
			[]string{isolation.AbortedRead},
			true,
		},
		{
			"writes back",
			defects{rewritesLists: true},
			isolation.StrictSerializable, false, checker.Invalid,
			[]string{isolation.LostUpdate, isolation.IncompatibleOrder},
			true,
		},
		{
			"lags",
			defects{lags: true},
			isolation.StrictSerializable, false, checker.Invalid,
			[]string{isolation.ReadSkew + isolation.Realtime},
			true,
		},
		{
			"lags, as the model allows",
			defects{lags: true},
			isolation.Serializable, false, checker.Valid, nil, true,
		},
		{
			"snapshots",
			defects{snapshots: true},
			isolation.Serializable, false, checker.Invalid,
			[]string{isolation.WriteSkew},
			true,
		},
		{
			"snapshots, as the model allows",
			defects{snapshots: true},
			isolation.SnapshotIsolation, false,
			checker.Valid, nil, true,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.slow {
				short.Skip(t, "it runs 500 transactions")
			}
			t.Parallel()
			for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
				test.judge(t, seed)
			}
		})
	}
}

// Only the last write to a key has a known order. If keys are replaced quickly, there are enough
// last writes to expose interleaved writes.
func TestDirtyWritesAreReported(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the defect shows only in long runs")
	for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
		r := benchtest.Judge(t, newCluster(defects{appliesOneByOne: true}, true),
			withModel(isolation.ReadUncommitted, true, 4), options(seed, 2000, time.Millisecond/2))
		if r.Strict.Counts[isolation.DirtyWrite] == 0 || r.Official.Verdict != checker.Valid {
			t.Errorf("seed %d: %+v", seed, r)
		}
	}
}
