package systemtest

import (
	"bytes"
	"slices"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/series"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

// The scenarios and the rules together grade a node that is not ours, in real processes. Make
// grading does this for all of the node's bugs.
func TestGradePythonRaft(t *testing.T) {
	python.Require(t)
	short.Skip(t, "the elections take seconds")
	t.Parallel()
	for _, c := range []struct{ name, scenarios, rule string }{
		{"correct", "leader-cut-off,diverging-logs,late-append,figure-8", ""},
		{"figure-8", "figure-8", "commit-in-current-term"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			o := toyOptions(t, 120) // the run ends with its scenarios, after a few seconds
			o.Bin, o.DataFlag = raftFile, "--data-dir"
			o.Raft, o.Scenario = true, c.scenarios
			want := checker.Valid
			if c.rule != "" {
				o.NodeArgs, want = []string{"--bug", c.name}, checker.Invalid
			}
			out := &bytes.Buffer{}
			r, err := series.Test(t.Context(), o, out)
			if err != nil || r.Verdict != want || r.Raft == nil {
				t.Fatalf("verdict %v, want %v: %v\n%s", r.Verdict, want, err, out)
			}
			expected := func(f result.RaftFinding) bool { return c.rule == "" || f.Rule == c.rule }
			if slices.ContainsFunc(r.Raft.Findings, expected) != (c.rule != "") {
				t.Errorf("want the rule %q, got %+v\n%s", c.rule, r.Raft.Findings, out)
			}
		})
	}
}
