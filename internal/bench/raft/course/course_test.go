package course

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// passing returns the result of a test that has all that a stage needs.
func passing(s Stage) result.Result {
	r := result.Result{Verdict: checker.Valid, Raft: &result.Raft{Messages: 100}}
	for _, name := range slices.Concat(s.Rules, s.inherited()) {
		r.Raft.Rules = append(r.Raft.Rules, result.RaftRule{Name: name, Checked: true})
	}
	for _, name := range s.Scenarios {
		r.Scenarios = append(r.Scenarios, result.Scenario{Name: name, Reached: true})
	}
	if s.Clients {
		r.Figures.ByFunction = map[string]figures.Counts{"read": {OK: 1}, "write": {OK: 1}, "cas": {OK: 1}}
	}
	return r
}

func breaks(rule string) func(*result.Result) {
	return func(r *result.Result) {
		broken := result.RaftFinding{Rule: rule}
		r.Raft.Findings = append(r.Raft.Findings, broken)
		r.Findings = append(r.Findings, result.Finding{Raft: &broken, Advice: "keep " + rule})
	}
}

func TestStagePassesOnlyOnEvidence(t *testing.T) {
	for _, c := range []struct {
		stage  string
		change func(*result.Result)
		found  string // of the first failed check
	}{
		{"raft-election", func(r *result.Result) { r.Raft = nil }, "no message of Raft"},
		{
			"raft-election", func(r *result.Result) {
				r.Scenarios[2].Reached, r.Scenarios[2].Why = false, "no leader"
			}, "not reached: no leader",
		},
		{"raft-election", func(r *result.Result) { r.Scenarios = nil }, "not reached"},
		{
			"raft-election", func(r *result.Result) {
				r.Raft.Rules[0].Checked, r.Raft.Rules[0].Why = false, "no term"
			}, "could not be checked: no term",
		},
		{"raft-election", func(r *result.Result) { r.Raft.Rules = nil }, "could not be checked"},
		{
			"raft-election", func(r *result.Result) {
				r.Raft.Note = "the journal is cut"
			}, "the journal is cut",
		},
		{"raft-election", func(r *result.Result) { r.Verdict = checker.Unknown }, "unknown"},
		{"raft-safety", breaks("state-machine-safety"), "broken"},
		{"raft-safety", func(r *result.Result) {
			r.Violations = []*protocol.Violation{{Why: "a read got write_ok"}}
		}, "write_ok"},
		{"raft-election", breaks("one-vote-per-term"), "broken"},
		{"raft-safety", breaks("one-vote-per-term"), "broken"},
		{"raft-persistence", breaks("one-vote-per-term"), "broken"},
		{"raft-safety", breaks("election-restriction"), "broken"},
		{"raft-safety", breaks("acknowledged-entries-stay"), "broken"},
		{"raft-replication", breaks("acknowledged-entries-stay"), "broken"},
		{
			"raft-safety", func(r *result.Result) {
				delete(r.Figures.ByFunction, "write")
			}, "no write succeeded",
		},
		{
			"raft-reads", func(r *result.Result) {
				r.Checked.Strict.Verdict = checker.Invalid
			}, "not linearizable",
		},
		{
			"raft-reads", func(r *result.Result) {
				delete(r.Figures.ByFunction, "cas")
			}, "no cas succeeded",
		},
		{"raft-replication", func(r *result.Result) {
			r.Violations = []*protocol.Violation{
				{Why: "it answered nothing", Asks: subject.AskAnswer},
			}
		}, "answered nothing"},
		{"raft-replication", breaks("entries-carry-commands"), "broken"},
		{"raft-replication", func(r *result.Result) {
			r.Violations = []*protocol.Violation{{Why: "it asked lin-kv", Asks: protocol.AskNoService}}
		}, "it asked lin-kv"},
	} {
		s := Find(c.stage)[0]
		r := passing(s)
		if g := gradeBoth(s, r); !g.Passed() || len(s.Hints(g, r)) > 0 {
			t.Fatalf("%s is not passed with all evidence: %+v", c.stage, g)
		}
		c.change(&r)
		g := gradeBoth(s, r)
		i := slices.IndexFunc(g, func(c Check) bool { return !c.Passed })
		if i < 0 || !strings.Contains(g[i].Found, c.found) {
			t.Errorf("%s: want %q, got %+v", c.stage, c.found, g)
		}
	}
}

func gradeBoth(s Stage, r result.Result) (g Checks) {
	for _, test := range s.Tests() {
		if g.Passed() {
			g = append(g, s.Check(test, r, nil)...)
		}
	}
	return g
}

// A scenario may be skipped only because its situation cannot occur in a small cluster.
func TestSkippedScenario(t *testing.T) {
	s := Find("raft-safety")[0]
	for minNodes, want := range map[int]bool{5: true, 0: false} {
		r := passing(s)
		r.Scenarios[2] = result.Scenario{Name: s.Scenarios[2], Skipped: true, MinNodes: minNodes}
		if g := gradeBoth(s, r); g.Passed() != want {
			t.Errorf("%d: %+v", minNodes, g)
		}
	}
}

func TestRuleOfLaterStageOnlyWarns(t *testing.T) {
	s := Find("raft-replication")[0]
	r := passing(s)
	breaks("election-restriction")(&r)
	g := gradeBoth(s, r)
	hints := s.Hints(g, r, r)
	if !g.Passed() || len(hints) != 1 || !strings.Contains(hints[0], "raft-safety") {
		t.Errorf("%+v, hints %q", g, hints)
	}
	breaks("state-machine-safety")(&r)
	hints = s.Hints(gradeBoth(s, r), r)
	if len(hints) != 2 || !strings.Contains(hints[0], "raft-safety") {
		t.Errorf("the likely cause does not come first: %q", hints)
	}
}

func TestEveryStageHasAPage(t *testing.T) {
	for _, name := range Names() {
		if Page(name) == "" {
			t.Errorf("%s has no page", name)
		}
	}
}

func TestEveryStageListsWhatIsNotChecked(t *testing.T) {
	for _, s := range All {
		if !strings.Contains(Page(s.Name), "\nNot checked\n") || s.Searched == "" && !s.Snapshots {
			t.Errorf("%s does not say what a pass leaves open", s.Name)
		}
	}
}

func TestInvalidLoadShowsItsAnomaly(t *testing.T) {
	s := Find("raft-replication")[0]
	r := passing(s)
	a := checker.Anomaly{Name: "nonlinearizable", Story: evidence.Remarks("cas of key 3")}
	r.Checked.Strict.Add(a)
	r.Findings = []result.Finding{{Anomaly: &a, Evidence: a.Story, Advice: "compare"}}
	g := s.Check(Load, r, nil)
	if !strings.Contains(g[0].Found, "cas of key 3") || s.Hints(g, r)[0] != "compare" {
		t.Errorf("%+v", g)
	}
}
