package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/options"
	"maelraft/internal/testkit/short"
)

// The toy node stays correct under every fault that it is designed to tolerate.
func TestFaultsOnToys(t *testing.T) {
	t.Parallel()
	const all = "partition,one-way,bridge,kill,pause,loss,duplicate,reorder,slow"
	for _, c := range []struct {
		workload, nemesis, defect, flag string
		strict                          checker.Verdict
		slow                            bool
	}{
		{options.LinKV, all, "none", toyData, checker.Valid, false},
		{options.LinKV, "one-way,bridge,loss,reorder,slow,pause", "none", "", checker.Valid, true},
		{options.LinKV, "duplicate,reorder", "none", "", checker.Valid, true},
		{"g-counter", "duplicate", "none", "", checker.Valid, true},
		// A duplicated write is rarely visible in a register, but always in a counter.
		{"g-counter", "duplicate", "double-apply", "", checker.Invalid, true},
		{options.LinKV, "kill", "none", toyData, checker.Valid, true},
		{options.LinKV, "kill", "none", "", checker.Invalid, true}, // state in memory is lost
	} {
		for seed := range toySeeds() {
			t.Run(fmt.Sprintf("%s/%s/%s%s/%d", c.workload, c.nemesis, c.defect, c.flag, seed), func(t *testing.T) {
				if c.slow {
					short.Skip(t, "it has eight virtual seconds of load")
				}
				t.Parallel()
				o := toyOptions(t, 8)
				o.Nemesis, o.NemesisInterval, o.DataFlag, o.Seed = c.nemesis, 0.3, c.flag, seed+1
				o.Workload, o.Latency, o.Rate, o.WatchLeader = c.workload, 2, 50, options.WatchOn
				o.Concurrency = "10n" // enough clients that each fault hits a message while most are blocked
				r, _, err := run(t, c.defect, o)
				if c.strict == checker.Invalid {
					if err != nil || r.Strict != checker.Invalid {
						t.Fatalf("%v %v %v", r.Strict, r.Reasons, err)
					}
					return // the test may have ended early
				}
				// Unresponsive nodes are expected, because all toy nodes depend on the first one.
				bad := slices.ContainsFunc(r.Violations, func(v *protocol.Violation) bool { return !strings.Contains(v.Why, "answered nothing") })
				if err != nil || r.Checked.Strict.Verdict != checker.Valid || bad {
					t.Fatalf("%v %v %v", r.Checked.Strict.Verdict, r.Reasons, err)
				}
				if r.Figures.Outages.Cuts < 5 {
					t.Errorf("%d faults", r.Figures.Outages.Cuts)
				}
				m := r.Figures.Messages
				if lost := strings.Contains(c.nemesis, "loss") || strings.Contains(c.nemesis, "kill"); lost != (m.Lost > 0) {
					t.Errorf("%d messages lost", m.Lost)
				}
				if strings.Contains(c.nemesis, "duplicate") != (m.Duplicated > 0) {
					t.Errorf("%d messages duplicated", m.Duplicated)
				}
			})
		}
	}
}

// Kills and pauses also work on real processes. The other tests run nodes as goroutines.
func TestKilledProcessesInRealTime(t *testing.T) {
	short.Skip(t, "it runs for three seconds of real time")
	t.Parallel()
	o := toyOptions(t, 3)
	o.Nemesis, o.NemesisInterval, o.DataFlag, o.Rate = "kill,pause", 0.3, toyData, 100
	if !process.CanPause {
		o.Nemesis = faults.Kill
	}
	r, _, err := runProcesses(t.Context(), t, "none", o)
	if err != nil || r.Checked.Strict.Verdict != checker.Valid || r.Figures.Outages.Cuts == 0 {
		t.Fatalf("%v %v %v", r.Checked.Strict.Counts, r.Reasons, err)
	}
}

func TestGrowingMemoryIsInvalid(t *testing.T) {
	short.Skip(t, "the nodes fill 150 MiB each")
	t.Parallel()
	o := toyOptions(t, 600)
	o.MaxRSS = 150
	r, _, err := runProcesses(t.Context(), t, "hog", o)
	if err != nil || r.Strict != checker.Invalid || !strings.Contains(strings.Join(r.Reasons, " "), "MiB of memory") {
		t.Fatalf("%v %v %v", r.Strict, r.Reasons, err)
	}
}
