package course

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

func TestSearchFollowsAWaitInVainButNoFinding(t *testing.T) {
	t.Parallel()
	violates := func(asks string) func(*result.Result) {
		return func(r *result.Result) { r.Violations = []*protocol.Violation{{Asks: asks}} }
	}
	for name, c := range map[string]struct {
		change func(*result.Result)
		want   bool
	}{
		"passed":      {func(*result.Result) {}, true},
		"not reached": {func(r *result.Result) { r.Scenarios = nil }, true},
		"not served":  {func(r *result.Result) { r.Figures.ByFunction = nil }, true},
		"no answer":   {violates(subject.AskAnswer), true},
		"no JSON":     {violates(protocol.AskLine), false},
		"broken rule": {breaks("log-matching"), false},
		"no Raft":     {func(r *result.Result) { r.Raft = nil }, false},
	} {
		s := Find("raft-replication")[0]
		r := passing(s)
		c.change(&r)
		if g := gradeBoth(s, r); g.NeedsSearch() != c.want {
			t.Errorf("%s: want %v for %+v", name, c.want, g)
		}
	}
}

func TestFindingReplacesTheGuesses(t *testing.T) {
	t.Parallel()
	r := passing(Stages[0])
	r.Scenarios, r.Stalls = nil, []string{"n0 left input unread"}
	r.Raft.Rules = nil
	checks := append(gradeBoth(Stages[0], r), SearchFinding("story", "advice"))
	if hints := Stages[0].Hints(checks, r); !slices.Equal(hints, []string{"advice"}) {
		t.Errorf("the hints are %q", hints)
	}
}

func TestSnapshotStageNeedsBothKindsOfEvidence(t *testing.T) {
	t.Parallel()
	for hint, searched := range map[string]Searched{
		hintNoSnapshot:   {},
		hintNotInstalled: {Sent: true},
		hintNotRestored:  {Sent: true, Installed: 1},
	} {
		checks := Checks(SnapshotStage.SearchChecks(searched))
		hints := SnapshotStage.Hints(checks)
		if checks.Passed() || !slices.Equal(hints, []string{hint}) {
			t.Errorf("%+v: the hints are %q", searched, hints)
		}
	}
	checks := SnapshotStage.SearchChecks(Searched{Installed: 1, Restored: 1})
	if !Checks(checks).Passed() {
		t.Errorf("%+v", checks)
	}
}

func TestUnreachedSituationsPassAsNotChecked(t *testing.T) {
	t.Parallel()
	c := Stages[0].SearchChecks(Searched{Unreached: 19})[0]
	if !c.Passed || !strings.Contains(c.Found, "\nNot checked: 19 scripted situations") {
		t.Errorf("got %+v", c)
	}
	if c := Stages[0].SearchChecks(Searched{})[0]; strings.Contains(c.Found, "Not checked") {
		t.Errorf("with all situations reached, got %+v", c)
	}
}
