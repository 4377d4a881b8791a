package systemtest

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/testkit/short"
)

func isAboutRaft(c result.Cause) bool { return c.Subject.Kind == subject.Raft }

func TestCorrectRaftsBreakNoRuleUnderFaults(t *testing.T) {
	for i, option := range append([]string{"plain"}, plainOptions...) {
		forScenarioSeeds(t, option, func(t *testing.T, seed uint64) {
			if i > 0 {
				short.Skip(t, "each row runs a cluster for many virtual seconds")
			}
			o := toyOptions(t, 6)
			o.Nemesis, o.NemesisInterval = "partition,kill,pause", 0.5
			o.DataFlag, o.Seed, o.Rate = "--data-dir", 100*seed+uint64(i), 20
			o.NodeCount = 3 + int(o.Seed)%3
			r, text := mustRun(t, "", o, using(launchPlainRaft(option, plainTimeout, seed)))
			if len(r.Raft.Findings) > 0 {
				t.Error(text)
			}
		})
	}
}

func TestRestartWithoutADirectoryGivesOnlyWarnings(t *testing.T) {
	o := toyOptions(t, 3)
	o.Rate, o.NemesisPlan = 20, writePlan(t, "1s 1.5s kill all")
	r, text := mustRun(t, "", o, using(launchPlainRaft("", plainTimeout, 1)))
	if slices.ContainsFunc(r.Causes, isAboutRaft) ||
		!strings.Contains(text, "only a warning, because a node may have restarted") {
		t.Error(text)
	}
}
