package course

import (
	"slices"
	"testing"

	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/report"
)

// A violation that Maelstrom tolerates fails a stage, but does not hide its other checks.
func TestMildViolationComesLast(t *testing.T) {
	t.Parallel()
	var g Grade
	g.AddScenarios(stageOf("one-vote-per-term"), report.Result{
		Violations: []*protocol.Violation{{Mild: true}}, Raft: &report.Raft{Messages: 1},
	}, nil)
	at := slices.IndexFunc(g.Checks, func(c Check) bool { return c.Name == "protocol" && !c.Passed })
	if at < 1 || at != len(g.Checks)-1 {
		t.Errorf("%+v", g.Checks)
	}
}

// If the bench rejects lines and sees no Raft message, later stages would only wait in vain.
func TestRejectedLinesWithoutRaftBlock(t *testing.T) {
	t.Parallel()
	for messages, want := range []bool{true, false} {
		var g Grade
		g.AddScenarios(stageOf("one-vote-per-term"), report.Result{
			Violations: []*protocol.Violation{{}}, Raft: &report.Raft{Messages: messages},
		}, nil)
		if g.Blocks() != want {
			t.Errorf("%d messages: blocks: %v", messages, g.Blocks())
		}
	}
}
