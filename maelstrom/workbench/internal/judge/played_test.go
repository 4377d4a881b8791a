package judge

import (
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/diagnosis"
	"maelraft/maelstrom/workbench/internal/raftcheck"
	"maelraft/maelstrom/workbench/internal/virtual"
	"maelraft/maelstrom/workbench/report"
)

func TestPlayedSchedule(t *testing.T) {
	t.Parallel()
	const rule = "one-vote-per-term"
	broken := raftcheck.Result{Raft: report.Raft{
		Messages: 1, Rules: []report.RaftRule{{Name: rule, Violations: 1}},
		Findings: []report.RaftFinding{{Rule: rule}},
	}}
	var undecided, wrong checker.Result
	undecided.Strict.GiveUp("too short")
	addAnomalies(&wrong.Strict, []string{"stale"})
	addAnomalies(&wrong.Official, []string{"stale"})
	finding := func(rule string) virtual.Finding {
		return virtual.Finding{Rule: rule, Advice: rule}
	}
	for _, c := range []struct {
		played       virtual.Result
		want, advice string
	}{
		{played: virtual.Result{Checked: undecided}},
		{
			played: virtual.Result{
				Raft: broken, Checked: wrong, Findings: []virtual.Finding{finding(rule)},
			},
			want: rule + " invalid/invalid, stale invalid/invalid",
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
			advice: virtual.RuleNoLeader,
		},
	} {
		var r report.Result
		run := diagnosis.Run{History: historyOf(""), Virtual: &diagnosis.Virtual{}}
		Played(&r, run, c.played, nil, nil)
		if got := describe(r.Causes); got != c.want || r.FirstFinding().Advice != c.advice {
			t.Errorf("got %q and the advice %q, want %+v", got, r.FirstFinding().Advice, c)
		}
	}
}
