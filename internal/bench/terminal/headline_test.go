package terminal

import (
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

func terminalText(r result.Result) string {
	var text strings.Builder
	NewPrinter(&text, false).Conclude(r, summary.AnswerOf(r))
	return text.String()
}

// Each step adds a problem that can explain the earlier ones, and so must lead the output.
func TestOutputLeadsWithTheCause(t *testing.T) {
	t.Parallel()
	r := result.Result{Verdict: checker.Invalid, Official: checker.Invalid, Strict: checker.Invalid}
	check := func(want string) {
		t.Helper()
		if text := terminalText(r); !strings.Contains(text, "\nResult: INVALID\n  "+want) {
			t.Errorf("the output does not lead with %q:%s", want, text)
		}
	}
	r.Checked.Official.Add(checker.Anomaly{Name: "other-reading"})
	r.Violations = []*protocol.Violation{{Node: "n0", Mild: true}}
	r.Conclude(result.Causes{
		{Text: "other-reading (1)", Official: checker.Invalid, Strict: checker.Valid},
	})
	fail := func(reasons ...string) {
		r.Conclude(append(r.Causes, result.CausesOf(reasons, checker.Invalid, checker.Invalid)...))
	}
	fail("no write succeeded")
	check("no write succeeded")
	r.Checked.Strict.Add(checker.Anomaly{Name: "lost", Meaning: "It is gone."})
	check("no write succeeded") // the anomaly is downgraded
	fail("lost (1)")
	check("lost: It is gone.")
	r.Raft = &result.Raft{Findings: []result.RaftFinding{
		{Rule: "one-leader-per-term"}, {Rule: "postponed"}, {Rule: "one-vote-per-term"},
	}}
	check("lost") // no cause is about a rule of Raft
	fail("one-leader-per-term (1)", "one-vote-per-term (1)")
	check("one-vote-per-term")
	r.Violations = append(r.Violations, &protocol.Violation{Node: "n1"})
	fail(r.Violations[1].Error())
	check("node n1 broke the protocol")
}

// Maelstrom does not check Raft's rules, so a verdict that includes them is not Maelstrom's.
func TestTerminalSaysWhoseRulesCount(t *testing.T) {
	t.Parallel()
	for _, counts := range []bool{false, true} {
		r := result.Result{
			Official: checker.Valid, Strict: checker.Invalid, Raft: &result.Raft{Counts: counts},
		}
		r.Quirks = true
		if text := terminalText(r); strings.Contains(text, "as Maelstrom judges") == counts {
			t.Errorf("Raft's rules count: %v:%s", counts, text)
		}
	}
}
