package bugstest

import (
	"cmp"
	"slices"
	"testing"

	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/search"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

const raftFile = "../../../../../docs/course/solutions/raft.py"

func TestFindsAndShrinksBugs(t *testing.T) {
	short.SkipLong(t, "each search starts dozens of Python processes")
	findAndShrink(t,
		"vote-not-saved", "stale-read",
		"two-votes-per-term", "vote-for-a-short-log", "longer-log-wins", "half-is-a-majority",
		"stale-terms-count", "figure-8", "no-consistency-check", "commit-to-the-log-end",
		"truncate-always", "heartbeat-clears-vote", "deleted-entries-return",
		"old-acknowledgement-counts", "read-before-commit", "leader-stays-leader",
		"match-the-log-end", "conflict-keeps-the-tail", "reply-by-index", "match-index-survives",
	)
}

// quickSeeds has seeds that find the rarer bugs within 15 clusters. make results-search measures
// how long other seeds take.
var quickSeeds = map[string]uint64{
	"old-acknowledgement-counts": 6, "match-index-survives": 2, "commit-to-the-log-end": 2,
}

func findAndShrink(t *testing.T, bugs ...string) {
	for _, bug := range bugs {
		t.Run(bug, func(t *testing.T) {
			// Python starts faster without its site packages.
			program := virtual.Config{
				Bin: python.Require(t), Args: []string{"-S", python.Edit(t, raftFile), "--bug", bug},
				DataFlag: virtual.DefaultDataFlag,
			}
			config := search.Config{Program: program, Seed: cmp.Or(quickSeeds[bug], 1)}
			outcome, err := search.Run(t.Context(), config)
			if err != nil {
				t.Fatal(err)
			}
			f := outcome.Finding
			if f == nil || outcome.Valid() {
				t.Fatalf("no finding: %+v", outcome)
			}
			if f.Cluster != outcome.Clusters || f.Violation.Rule != f.Schedule.Rule {
				t.Errorf("the finding %+v does not fit the outcome %+v", f, outcome)
			}
			if n := len(f.Schedule.Actions); n > min(50, f.Unshrunk) {
				t.Errorf("%d actions were shrunk to %d", f.Unshrunk, n)
			}
			checkMinimal(t, program, f.Schedule)
		})
	}
}

// checkMinimal checks that a schedule breaks its rule, and needs each of its actions for that.
func checkMinimal(t *testing.T, program virtual.Config, s virtual.Schedule) {
	t.Helper()
	d, err := virtual.New(t.Context(), program)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	breaksRule := func(s virtual.Schedule) bool {
		cluster, err := d.Play(s, virtual.Exact)
		if err != nil {
			t.Fatal(err)
		}
		return cluster.Check().FirstOf(s.Rule) != nil
	}
	if !breaksRule(s) {
		t.Fatalf("the schedule does not break its rule:\n%s", s.Encode())
	}
	for i := range s.Actions {
		shorter := s
		shorter.Actions = slices.Delete(slices.Clone(s.Actions), i, i+1)
		if breaksRule(shorter) {
			t.Errorf("action %d can be removed from\n%s", i+1, s.Encode())
		}
	}
}
