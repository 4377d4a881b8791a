package course

import (
	"strings"
	"testing"

	"maelraft/internal/bench/result"
)

func TestTheHintForTheCauseComesFirst(t *testing.T) {
	const own, later = "commit-by-majority", "election-restriction"
	stage := Find("raft-replication")[0]
	for _, c := range []struct{ first, second, want string }{
		{own, later, ruleHint(result.Result{}, own)},
		{later, own, "The nodes broke the rule " + later},
	} {
		findings := []result.RaftFinding{{Rule: c.first}, {Rule: c.second}}
		r := result.Result{Raft: &result.Raft{Messages: 1, Findings: findings}}
		hints := stage.Hints(stage.Check(Scenarios, r, nil), r)
		if len(hints) != 2 || !strings.HasPrefix(hints[0], c.want) {
			t.Errorf("%s, then %s: %q", c.first, c.second, hints)
		}
	}
}
