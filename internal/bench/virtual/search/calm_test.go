package search

import (
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/bench/virtual"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/mutants/plants"
	"maelraft/scripts/python"
)

func planted(t *testing.T, name string) virtual.Config {
	t.Helper()
	plant, err := plants.Find(filepath.Dir(raftFile), name)
	if err != nil {
		t.Fatal(err)
	}
	file, err := plant.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return virtual.Config{Bin: python.Require(t), Args: []string{"-S", file}}
}

// Each of these stalls needs another feature of the calm phase, and its story keeps only that one.
func TestFindsAndShrinksStalls(t *testing.T) {
	short.SkipLong(t, "it searches each seeded stall")
	for _, c := range []struct {
		plant, rule     string
		actions         int // at most
		isBare, repeats bool
	}{
		{"leader-does-not-count-itself", virtual.RuleNoService, 0, true, false},
		{"read-waits-for-a-write", virtual.RuleNoService, 0, false, false},
		{"heartbeat-does-not-reset-timer", virtual.RuleNoSteadyLeader, 0, false, false},
		{"lost-request-keeps-its-slot", virtual.RuleNoCatchUp, 20, false, false},
		{"refused-vote-resets-timer", virtual.RuleNoLeader, 10, false, true},
	} {
		t.Run(c.plant, func(t *testing.T) {
			f := mustRun(t, Config{Program: planted(t, c.plant), Seed: 2, Clusters: 100}).Finding
			if f == nil || f.Violation.Rule != c.rule {
				t.Fatalf("got %+v", f)
			}
			s := f.Schedule
			isBare, repeats := len(s.Calm.Running) < s.Nodes, s.Calm.Repeat != ""
			if len(s.Actions) > c.actions || isBare != c.isBare || repeats != c.repeats || s.Calm.Hasty {
				t.Errorf("got\n%s", s.Encode())
			}
		})
	}
}

func TestPollsLeaveTheStory(t *testing.T) {
	skipIfShort(t)
	program := raft(t, "two-votes-per-term", "self.net.now(), 0), 1)", "self.net.now(), 0), 0.02)")
	f := mustRun(t, Config{Program: program, Seed: 1, Clusters: 100}).Finding
	if f == nil || len(f.Schedule.Actions) > 10 { // one timeout takes at least 20 polls
		t.Errorf("got %+v", f)
	}
}

func TestNodeWithoutRaftMessagesIsToldEarly(t *testing.T) {
	skipIfShort(t)
	program := raft(t, "", "self.start_election()", "self.reset_election_timer()")
	o := mustRun(t, Config{Program: program, Seed: 1, Clusters: 3 * maxBlind, Workers: 1})
	if o.Clusters != maxBlind || len(o.Inconclusive) != 2 ||
		!strings.Contains(o.Inconclusive[0], "Raft message") {
		t.Errorf("got %+v", o)
	}
}
