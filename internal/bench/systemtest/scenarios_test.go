package systemtest

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/result"
	"maelraft/internal/testkit/short"
)

var scenarioSeeds = flag.Uint64("scenario-seeds", 1, "how many seeds each test of scenarios runs")

const (
	electionScenarios = "election,split-vote,minority-election,stale-candidate,restart-after-vote"
	plainTimeout      = 150 * time.Millisecond
)

func scenarioOptions(t *testing.T, list string, seed uint64) Request {
	o := toyOptions(t, 0)
	o.Scenario, o.DataFlag, o.Seed, o.Raft = list, "--data-dir", seed, true
	return o.WithDefaults(nil)
}

func runScenarios(t *testing.T, o Request, nodes process.Launcher) Result {
	t.Helper()
	r, _ := mustRun(t, "scenarios", o, using(nodes))
	return r
}

func forScenarioSeeds(t *testing.T, name string, test func(t *testing.T, seed uint64)) {
	for seed := range *scenarioSeeds {
		t.Run(fmt.Sprintf("%s/seed %d", name, seed+1), func(t *testing.T) { test(t, seed+1) })
	}
}

func wantAllReached(t *testing.T, nodes int, r Result) {
	t.Helper()
	for _, s := range r.Scenarios {
		if s.Name == "old-acknowledgement" && s.Skipped && nodes < 5 {
			continue
		}
		ordered := slices.IsSortedFunc(s.Steps, func(a, b result.ScenarioStep) int {
			return int(a.At - b.At)
		})
		if !s.Reached || len(s.Steps) == 0 || !ordered {
			t.Errorf("%s: %s; steps: %v", s.Name, s.Outcome(), s.Steps)
		}
	}
	if r.Verdict != checker.Valid {
		t.Errorf("a correct node is %s: %v", r.Verdict, r.Reasons)
	}
}

func TestScenariosAreReachedWithAPlainRaft(t *testing.T) {
	for _, c := range []struct {
		nodes, latency int
		timeout        time.Duration
		slow           bool
	}{
		{nodes: 6, timeout: plainTimeout},
		{nodes: 3, timeout: plainTimeout, slow: true},
		{nodes: 4, timeout: plainTimeout, slow: true},
		{nodes: 5, latency: 10, timeout: plainTimeout, slow: true},
		{nodes: 6, timeout: 2 * time.Second, slow: true},
	} {
		name := fmt.Sprintf("%d nodes, %d ms, timeout %v", c.nodes, c.latency, c.timeout)
		forScenarioSeeds(t, name, func(t *testing.T, seed uint64) {
			if c.slow {
				short.Skip(t, "it plays all scenarios")
			}
			o := scenarioOptions(t, "all", seed)
			o.NodeCount, o.Latency = c.nodes, c.latency
			o.TimeLimit *= float64(c.timeout / plainTimeout)
			wantAllReached(t, o.NodeCount, runScenarios(t, o, launchPlainRaft("", c.timeout, seed)))
		})
	}
}

func TestScenariosAreReachedWithThePapersOptions(t *testing.T) {
	short.Skip(t, "each option plays all scenarios")
	for _, option := range plainOptions {
		forScenarioSeeds(t, option, func(t *testing.T, seed uint64) {
			o := scenarioOptions(t, "all", seed)
			nodes := launchPlainRaft(option, plainTimeout, seed)
			wantAllReached(t, o.NodeCount, runScenarios(t, o, nodes))
		})
	}
}

// The first attempt shows that the candidates need a head start. No other attempt may fail.
func TestCandidatesOutrunLoyalVoters(t *testing.T) {
	forScenarioSeeds(t, "loyal-votes", func(t *testing.T, seed uint64) {
		o := scenarioOptions(t, "split-vote,late-rival,minority-election,restart-after-vote", seed)
		r := runScenarios(t, o, launchPlainRaft("loyal-votes", plainTimeout, seed))
		wantAllReached(t, o.NodeCount, r)
		retries := 0
		for _, s := range r.Scenarios {
			retries += s.Attempts - 1
		}
		if retries != 1 {
			t.Errorf("%d attempts were repeated, want 1", retries)
		}
	})
}

func TestScenariosExposeBugs(t *testing.T) {
	for _, c := range []struct{ bug, scenario, rule string }{
		{"two-votes-per-term", "split-vote", "one-vote-per-term"},
		{"vote-for-a-short-log", "stale-candidate", "election-restriction"},
		{"longer-log-wins", "stale-candidate", "election-restriction"},
		{"half-is-a-majority", "minority-election", "elected-by-majority"},
		{"stale-terms-count", "minority-election", "elected-by-majority"},
		{"vote-not-saved", "restart-after-vote", "one-vote-per-term"},
		{"heartbeat-clears-vote", "late-rival", "one-vote-per-term"},
		{"old-acknowledgement-counts", "old-acknowledgement", "commit-by-majority"},
		{"last-entry-guards-commit", "early-read", "commit-in-current-term"},
		{"deleted-entries-return", "restart-after-conflict", "acknowledged-entries-stay"},
	} {
		forScenarioSeeds(t, c.bug, func(t *testing.T, seed uint64) {
			o := scenarioOptions(t, c.scenario, seed)
			o.Raft = false // a proven violation needs no flag
			r := runScenarios(t, o, launchPlainRaft(c.bug, plainTimeout, seed))
			named := slices.ContainsFunc(r.Raft.Findings, func(f result.RaftFinding) bool {
				return f.Rule == c.rule
			})
			if !named || r.Verdict != checker.Invalid {
				t.Errorf("%s, want %s: %+v", r.Verdict, c.rule, r.Raft.Findings)
			}
		})
	}
}

func TestScenariosExposeAReadBeforeTheFirstCommit(t *testing.T) {
	forScenarioSeeds(t, "early-read", func(t *testing.T, seed uint64) {
		o := scenarioOptions(t, "early-read", seed)
		r := runScenarios(t, o, launchPlainRaft("read-before-commit", plainTimeout, seed))
		if r.Verdict != checker.Invalid || len(r.Raft.Findings) > 0 {
			t.Errorf("%s: %v", r.Verdict, r.Reasons)
		}
	})
}

func TestScenariosAreSkippedWithTheReason(t *testing.T) {
	o := scenarioOptions(t, "election,stale-candidate,restart-after-vote", 1)
	o.DataFlag, o.Rate, o.NodeCount, o.Raft = "", 0, 3, false
	r := runScenarios(t, o, launchPlainRaft("", plainTimeout, 1))
	for i, want := range []string{"reached", "skipped: it needs client", "skipped: it restarts nodes"} {
		if got := r.Scenarios[i].Outcome(); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %q, want %q", r.Scenarios[i].Name, got, want)
		}
	}
	if r.Verdict != checker.Valid || r.Figures.Operations.Total != 0 {
		t.Errorf("%s with %d operations: %v", r.Verdict, r.Figures.Operations.Total, r.Reasons)
	}
}

func TestScenariosWithoutRaftAreUnknown(t *testing.T) {
	o := scenarioOptions(t, "election", 1)
	o.Raft = false
	r := runScenarios(t, o, launchToy("none"))
	if r.Verdict != checker.Unknown || !strings.Contains(r.Scenarios[0].Why, "no node sent a RequestVote") {
		t.Errorf("%s: %+v", r.Verdict, r.Scenarios)
	}
}

func TestScenariosEndAtTheTimeLimit(t *testing.T) {
	o := scenarioOptions(t, electionScenarios, 1)
	o.NodeCount, o.TimeLimit = 3, 1
	r := runScenarios(t, o, launchPlainRaft("", plainTimeout, 1))
	first, last := r.Scenarios[0], r.Scenarios[len(r.Scenarios)-1]
	if !first.Reached || !strings.Contains(last.Why, "--time-limit") || r.Verdict != checker.Valid {
		t.Errorf("%s: %+v", r.Verdict, r.Scenarios)
	}
}

func TestScenarioOptionsAreValidated(t *testing.T) {
	for want, change := range map[string]func(*Request){
		`"figure-9" is unknown`:   func(o *Request) { o.Scenario = "election,figure-9" },
		"election is named twice": func(o *Request) { o.Scenario = "election,election" },
		"--workload lin-kv":       func(o *Request) { o.Workload = "echo" },
		"--nemesis cannot":        func(o *Request) { o.Nemesis = "kill" },
		"at least 3 nodes":        func(o *Request) { o.NodeCount = 2 },
		"--cluster": func(o *Request) {
			o.Bin, o.Cluster = "",
				[]string{"a", "b", "c"}
		},
	} {
		o := scenarioOptions(t, "all", 1)
		change(&o)
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestSteadyLeaderIsNotReachedWithBugs(t *testing.T) {
	for bug, want := range map[string]string{
		"timer-not-reset": "followers campaigned", "reply-terms-ignored": "to step down",
	} {
		forScenarioSeeds(t, bug, func(t *testing.T, seed uint64) {
			o := scenarioOptions(t, "steady-leader", seed)
			o.NodeCount, o.Rate = 4, 0
			s := runScenarios(t, o, launchPlainRaft(bug, plainTimeout, seed)).Scenarios[0]
			if s.Reached || !strings.Contains(s.Why, want) {
				t.Errorf("%s, want %q", s.Outcome(), want)
			}
		})
	}
}
