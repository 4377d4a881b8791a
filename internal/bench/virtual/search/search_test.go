package search

import (
	"context"
	"errors"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/virtual"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

const raftFile = "../../../../docs/course/solutions/raft.py"

// raft returns the Raft in Python with a bug, or with none for "". Each pair of edits replaces a
// text of its source.
func raft(t *testing.T, bug string, edits ...string) virtual.Config {
	t.Helper()
	// Python starts faster without its site packages.
	args := []string{"-S", python.Edit(t, raftFile, edits...)}
	if bug != "" {
		args = append(args, "--bug", bug)
	}
	return virtual.Config{Bin: python.Require(t), Args: args, DataFlag: virtual.DefaultDataFlag}
}

func skipIfShort(t *testing.T) {
	t.Helper()
	short.Skip(t, "each search starts dozens of Python processes")
}

func mustRun(t *testing.T, config Config) Outcome {
	t.Helper()
	outcome, err := Run(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	return outcome
}

func TestLongFindingGivesWayToAShorterOne(t *testing.T) {
	skipIfShort(t)
	program := raft(t, "stale-terms-count")
	find := func(readable int, progress func(Progress)) (f *Finding, length int) {
		t.Helper()
		s, err := newSearch(t.Context(), Config{Program: program, Seed: 1, Progress: progress})
		if err != nil {
			t.Fatal(err)
		}
		defer s.close()
		s.readable = readable
		o, err := s.run(t.Context())
		if err != nil || o.Finding == nil || o.Finding.Cluster != o.Clusters {
			t.Fatalf("got %+v, %+v and the error %v", o, o.Finding, err)
		}
		return o.Finding, len(o.Finding.Schedule.Actions)
	}
	first, length := find(readableLength, nil)

	f, shorter := find(length-1, func(p Progress) {
		if p.Played > first.Cluster && !p.Shrinking {
			t.Errorf("the progress %+v hides the finding of cluster %d", p, first.Cluster)
		}
	})
	if shorter >= length || f.Cluster <= first.Cluster {
		t.Errorf("%d actions in cluster %d, after %d in %d", shorter, f.Cluster, length, first.Cluster)
	}

	// Without its source the node cannot start, so the confirmation of the next finding fails.
	f, _ = find(length-1, func(p Progress) {
		if p.Played > first.Cluster {
			_ = os.Remove(program.Args[1]) // only the first call finds the file
		}
	})
	if !reflect.DeepEqual(f, first) {
		t.Errorf("a later error has lost the finding of cluster %d: %+v", first.Cluster, f)
	}
}

func TestOutcomeDoesNotDependOnWorkers(t *testing.T) {
	skipIfShort(t)
	config := Config{Program: raft(t, "commit-to-the-log-end"), Seed: 1, Workers: 1}
	one := mustRun(t, config)
	if one.Finding == nil || one.Clusters <= 3 {
		t.Fatalf("the test needs a finding after the first cluster of each worker: %+v", one)
	}
	config.Workers = 3
	if three := mustRun(t, config); !reflect.DeepEqual(one, three) {
		t.Errorf("one worker: %+v %+v\nthree: %+v %+v", one, one.Finding, three, three.Finding)
	}
}

func TestCorrectRaftsAreValid(t *testing.T) {
	skipIfShort(t)
	const clusters = 40
	for name, edits := range map[string][]string{
		"plain":           nil,
		"polls its clock": {"self.net.now(), 0), 1)", "self.net.now(), 0), 0.02)"},
		"fires timers before it reads": {
			`                if "body" in message:`,
			`                if self.role != LEADER and self.net.now() >= self.election_at:
                    if message.get("body", {}).get("type") != "init":
                        self.start_election()
                if "body" in message:`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var played int
			o := mustRun(t, Config{
				Program: raft(t, "", edits...), Seed: 1, Clusters: clusters,
				Progress: func(p Progress) { played = p.Played },
			})
			if !o.Valid() || o.Clusters != clusters || played != clusters {
				t.Fatalf("after progress to %d: %+v %+v", played, o, o.Finding)
			}
			checkedLogs := slices.Contains(o.Checked, "log-matching")
			if o.Served < clusters || o.Restarts == 0 || !checkedLogs {
				t.Errorf("the search did too little: %+v", o)
			}
		})
	}
}

func TestInconclusive(t *testing.T) {
	skipIfShort(t)
	for _, c := range []struct {
		name, reason string
		edits        []string
	}{
		{"unreadable votes", "voteGranted", []string{`"vote_granted"`, `"xyzzy"`}},
		{"breaks a rule only in a used process", "must reset everything but the disk", []string{
			`            self.net.reset()`,
			`            self.net.reset()
            self.clusters = getattr(self, "clusters", 0) + (self.net.virtual_now == 0)
            self.bug = "half-is-a-majority" if self.clusters > 5 else None`,
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			program := raft(t, "", c.edits...)
			o := mustRun(t, Config{Program: program, Seed: 1, Clusters: 10, Workers: 1})
			hasReason := strings.Contains(strings.Join(o.Inconclusive, "\n"), c.reason)
			if o.Valid() || o.Finding != nil || !hasReason {
				t.Errorf("want no finding and the reason %q, got %+v %+v", c.reason, o, o.Finding)
			}
		})
	}
}

func TestNarrowedSearches(t *testing.T) {
	skipIfShort(t)
	diskless := raft(t, "vote-not-saved")
	diskless.DataFlag = ""
	for name, config := range map[string]Config{
		"no disk":         {Program: diskless},
		"ignored history": {Program: raft(t, "stale-read"), Ignored: []string{Linearizability}},
	} {
		t.Run(name, func(t *testing.T) {
			config.Seed, config.Clusters = 1, 20
			o := mustRun(t, config)
			if !o.Valid() || config.Program.DataFlag == "" && o.Restarts > 0 {
				t.Errorf("%+v %+v", o, o.Finding)
			}
		})
	}
}

func TestIgnoredRuleDoesNotHideOthers(t *testing.T) {
	s := search{Ignored: []string{"log-matching", Linearizability}}
	r := virtual.Result{Findings: []virtual.Finding{
		{Rule: "log-matching", Section: "§5.3"},
		{Rule: "not-linearizable"},
		{Rule: virtual.RuleCrash},
	}}
	if f := s.violation(r); f == nil || f.Rule != virtual.RuleCrash {
		t.Errorf("got %+v, want the crash", f)
	}
}

func TestNoRequests(t *testing.T) {
	skipIfShort(t)
	program := raft(t, "", "self.on_operation(message)", "sys.exit(1)")
	o := mustRun(t, Config{Program: program, Seed: 1, Clusters: 5, NoRequests: true})
	if o.Finding != nil || slices.Contains(o.Inconclusive, reasonNothingServed) {
		t.Errorf("without requests: %+v %+v", o, o.Finding)
	}
	f := mustRun(t, Config{Program: program, Seed: 1, Clusters: 5}).Finding
	if f == nil || f.Violation.Rule != virtual.RuleCrash || len(f.Schedule.Actions) != 1 {
		t.Errorf("want a crash at the first request, got %+v", f)
	}
}

func TestChecksDeterminismFirst(t *testing.T) {
	skipIfShort(t)
	program := raft(t, "", `random.seed(body["virtual_time"]["seed"])`, "random.seed()")
	o, err := Run(t.Context(), Config{Program: program, Clusters: 2})
	if !virtual.Is(err, virtual.NotDeterministic) || o.Clusters != 0 {
		t.Errorf("got %+v and the error %v", o, err)
	}
}

func TestCancellationKeepsOnlyARealFinding(t *testing.T) {
	skipIfShort(t)
	canceled := func(bug string, whileShrinking bool) (Outcome, error) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		return Run(ctx, Config{Program: raft(t, bug), Progress: func(p Progress) {
			if p.Shrinking == whileShrinking {
				cancel()
			}
		}})
	}
	o, err := canceled("two-votes-per-term", true) // a bug that is found soon
	if f := o.Finding; err != nil || f == nil || !f.Interrupted || f.Violation.Rule == "" {
		t.Errorf("while shrinking: got %+v and the error %v", f, err)
	}
	if o, err := canceled("", false); !errors.Is(err, context.Canceled) || o.Finding != nil {
		t.Errorf("got %+v and the error %v", o, err)
	}
}

func TestRejectsNegativeNumbers(t *testing.T) {
	for _, config := range []Config{{Clusters: -1}, {Workers: -1}} {
		if _, err := Run(t.Context(), config); err == nil || !strings.Contains(err.Error(), "-1") {
			t.Errorf("%+v: got the error %v", config, err)
		}
	}
}
