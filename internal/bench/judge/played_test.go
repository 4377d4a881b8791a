package judge

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/virtual"
)

func TestPlayedSchedule(t *testing.T) {
	t.Parallel()
	const rule = "one-vote-per-term"
	broken := raftcheck.Result{
		Messages: 1, Rules: []result.RaftRule{{Name: rule, Violations: 1}},
		Findings: []result.RaftFinding{{Rule: rule}},
	}
	var undecided, wrong checker.Result
	undecided.Strict.GiveUp("too short")
	addAnomalies(&wrong.Strict, []string{"stale"})
	addAnomalies(&wrong.Official, []string{"stale"})
	finding := func(rule string) virtual.Finding {
		return virtual.Finding{Rule: rule}
	}
	for _, c := range []struct {
		played virtual.Result
		want   string
	}{
		{played: virtual.Result{Checked: undecided}},
		{
			played: virtual.Result{
				Raft: broken, Checked: wrong, Findings: []virtual.Finding{finding(rule)},
			},
			want: "stale invalid/invalid, " + rule + " invalid/invalid",
		},
		{
			played: virtual.Result{Findings: []virtual.Finding{finding(virtual.RuleCrash)}},
			want:   "failure invalid/invalid",
		},
		{
			played: virtual.Result{Findings: []virtual.Finding{
				finding(virtual.RuleNoLeader), finding(virtual.RuleReactions),
			}},
			want: virtual.RuleNoLeader + " invalid/invalid, " +
				virtual.RuleReactions + " invalid/invalid",
		},
	} {
		var r result.Result
		Decide(&r, Played{History: historyOf(""), Result: c.played}.Evidence(), c.played.Checked)
		if got := describe(r.Causes); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
