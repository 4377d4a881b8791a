package course

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
)

// A violation that Maelstrom tolerates fails a stage, but does not hide its other checks.
func TestMildViolationComesLast(t *testing.T) {
	t.Parallel()
	g := stageOf("one-vote-per-term").Check(Scenarios, result.Result{
		Violations: []*protocol.Violation{{Mild: true}}, Raft: &result.Raft{Messages: 1},
	}, nil)
	at := slices.IndexFunc(g, func(c Check) bool { return c.Name == "protocol" && !c.Passed })
	if at < 1 || at != len(g)-1 {
		t.Errorf("%+v", g)
	}
}

// If the bench rejects lines and sees no Raft message, later stages would only wait in vain.
func TestRejectedLinesWithoutRaftBlock(t *testing.T) {
	t.Parallel()
	for messages, want := range []bool{true, false} {
		g := stageOf("one-vote-per-term").Check(Scenarios, result.Result{
			Violations: []*protocol.Violation{{}}, Raft: &result.Raft{Messages: messages},
		}, nil)
		if g.Blocks() != want {
			t.Errorf("%d messages: blocks: %v", messages, g.Blocks())
		}
	}
}

// failures returns the failed checks, one per line.
func failures(g Checks) string {
	var lines []string
	for _, c := range g {
		if !c.Passed {
			lines = append(lines, c.String())
		}
	}
	return strings.Join(lines, "\n")
}

// Each fault is listed with its hint in every test, whichever other faults the test has.
func TestNoFaultHidesAnother(t *testing.T) {
	t.Parallel()
	violates := func(v protocol.Violation) func(*result.Result) {
		return func(r *result.Result) {
			r.Violations = append(r.Violations, &v)
			r.Findings = append(r.Findings, result.Finding{Violation: &v, Advice: "mend " + v.Why})
		}
	}
	var crash error
	faults := []struct {
		add         func(*result.Result)
		found, hint string
	}{
		{
			func(*result.Result) { crash = errors.New("stderr: planted") },
			"stderr: planted", "",
		},
		{
			violates(protocol.Violation{Why: "its read_ok has null as its value"}),
			"null", "mend its read_ok",
		},
		{
			violates(protocol.Violation{Why: "no JSON", Asks: protocol.AskLine}),
			"no JSON", "mend no JSON",
		},
		{violates(protocol.Violation{Why: "twice", Mild: true}), "twice", "mend twice"},
		{breaks("election-restriction"), "rule election-restriction: broken", "keep election"},
		{breaks("leader-completeness"), "rule leader-completeness: broken", ""},
		{
			func(r *result.Result) { r.Checked.Strict.Verdict = checker.Invalid },
			"not linearizable", "",
		},
	}
	s := Find("raft-safety")[0]
	for _, test := range s.Tests() {
		for subset := range 1 << len(faults) {
			r := passing(s)
			crash = nil
			for i, f := range faults {
				if subset&(1<<i) != 0 {
					f.add(&r)
				}
			}
			g := s.Check(test, r, crash)
			listed, hints := failures(g), strings.Join(s.Hints(g, r), "\n")
			for i, f := range faults {
				has := subset&(1<<i) != 0
				lacksHint := has && !strings.Contains(hints, f.hint)
				if strings.Contains(listed, f.found) != has || lacksHint {
					t.Fatalf("%s, faults %b: wrong about %q:\n%s\n%s",
						test, subset, f.found, listed, hints)
				}
			}
		}
	}
}

// A scenario that was not reached has the evidence and the advice of its finding, and no other.
func TestHintsFollowWhatTheBenchSaw(t *testing.T) {
	t.Parallel()
	s := Stages[0]
	for _, c := range []struct {
		advice  string
		failure error
		hints   []string
	}{
		{},
		{advice: "answer", hints: []string{"answer"}},
		{advice: "answer", failure: errors.New("n0 ended")},
	} {
		r := passing(s)
		r.Scenarios[0].Reached = false
		r.Findings = []result.Finding{
			{Scenario: &r.Scenarios[0], Evidence: evidence.Remarks("n0 sent nothing"), Advice: c.advice},
		}
		g := s.Check(Scenarios, r, c.failure)
		isShown := strings.Contains(failures(g), "n0 sent nothing")
		if !slices.Equal(s.Hints(g, r), c.hints) || isShown != (c.failure == nil) {
			t.Errorf("%+v: got %q with the hints %q", c, failures(g), s.Hints(g, r))
		}
	}
}

func TestUnreadableMessagesBlockWithoutBlame(t *testing.T) {
	t.Parallel()
	const message = `a message looks like a reply, and lacks term: {"type":"ballot"}`
	for _, mark := range []func(*result.Result){
		func(r *result.Result) {
			r.Scenarios[0].Reached, r.Scenarios[0].Unreadable = false, message
		},
		func(r *result.Result) { r.Raft.Rules[0].Checked, r.Raft.Unreadable = false, message },
	} {
		r := passing(Stages[0])
		mark(&r)
		alone := Stages[0].Check(Scenarios, r, nil)
		if !alone.Blocks() || !slices.Equal(Stages[0].Hints(alone, r), []string{hintUnreadable}) {
			t.Errorf("%+v", alone)
		}
		// A rule that the readable messages prove broken keeps its hint.
		breaks("one-vote-per-term")(&r)
		hints := []string{hintUnreadable, "keep one-vote-per-term"}
		g := Stages[0].Check(Scenarios, r, nil)
		listed := failures(g)
		if !strings.Contains(listed, message) || !strings.Contains(listed, "one-vote-per-term") ||
			!g.Blocks() || !slices.Equal(Stages[0].Hints(g, r), hints) {
			t.Errorf("%+v", g)
		}
	}
}

// The later scenarios can be reached without a readable vote, because heartbeats show the leader.
func TestNoStagePassesWithoutReadableVotes(t *testing.T) {
	t.Parallel()
	const why, example = "no reply has voteGranted", "a message lacks vote_granted"
	unchecked := result.RaftRule{Name: "elected-by-majority", Why: why}
	for _, s := range Stages {
		for _, c := range []struct{ unreadable, found, hint string }{
			{example, "messages: " + example, hintUnreadable},
			{"", "rule elected-by-majority: could not be checked: " + why, hintUnchecked},
		} {
			r := passing(s)
			others := slices.DeleteFunc(r.Raft.Rules, func(rule result.RaftRule) bool {
				return rule.Name == unchecked.Name
			})
			r.Raft.Rules, r.Raft.Unreadable = append(others, unchecked), c.unreadable
			g := gradeBoth(s, r)
			if failures(g) != c.found || !slices.Equal(s.Hints(g, r), []string{c.hint}) {
				t.Errorf("%s: got %q with the hints %q", s.Name, failures(g), s.Hints(g, r))
			}
		}
	}
}

func TestFaultsJudgeSafetyOnly(t *testing.T) {
	t.Parallel()
	s := Find("raft-persistence")[0]
	r := result.Result{Verdict: checker.Unknown, Raft: &result.Raft{Note: "the journal is cut"}}
	r.Figures.Operations = figures.Counts{Total: 100}
	idle := s.Check(Faults, r, nil)
	if !idle.Passed() || !strings.HasPrefix(idle[0].Found, "0 requests served") {
		t.Errorf("nodes that served nothing: %+v", idle)
	}
	breaks("log-matching")(&r)
	unsafe := s.Check(Faults, r, nil)
	if !strings.Contains(failures(unsafe), "rule log-matching: broken under faults") {
		t.Errorf("nodes that broke a rule: %+v", unsafe)
	}
}

func TestFailedHistoryNamesTheKill(t *testing.T) {
	t.Parallel()
	const kill = "Between these operations, the bench killed n0 at 2.000 s."
	r := result.Result{Findings: []result.Finding{{Anomaly: &checker.Anomaly{}, Faults: kill}}}
	r.Checked.Strict.Verdict = checker.Invalid
	if got := failures(historyChecks(Faults, r)); !strings.Contains(got, kill) {
		t.Errorf("got %q", got)
	}
}

func TestStallIsTheFirstHint(t *testing.T) {
	t.Parallel()
	s, r := stageOf("one-vote-per-term"), result.Result{Stalls: []string{"seen"}}
	if hints := s.Hints(s.Check(Scenarios, r, nil), r); len(hints) == 0 || hints[0] != "seen" {
		t.Error(hints)
	}
}

func TestBusyMachineExplainsATimeoutButNoCrash(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		failure error
		busy    string
		hints   int
	}{
		{context.DeadlineExceeded, "busy", 1},
		{context.DeadlineExceeded, "", 0},
		{errors.New("n0 ended"), "busy", 0},
	} {
		g := Stages[0].Check(Scenarios, result.Result{Busy: c.busy}, c.failure)
		if hints := Stages[0].Hints(g); len(hints) != c.hints {
			t.Errorf("%+v: the hints are %q", c, hints)
		}
	}
}

// A test under faults may be unknown, but not because a busy machine has excused a finding.
func TestExcusedTestUnderFaultsIsNoPass(t *testing.T) {
	t.Parallel()
	for _, excused := range []bool{false, true} {
		r := result.Result{Verdict: checker.Unknown, Excused: excused, Raft: &result.Raft{}}
		checks := Checks(verdictChecks(Faults, r))
		if checks.Passed() == excused || !checks.MayBeSlow() {
			t.Errorf("excused: %v: %+v", excused, checks)
		}
	}
}
