package replay

import (
	"testing"

	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/virtual"
)

func TestOnlyFindingsOfVirtualTimeBringTheirOwnAdvice(t *testing.T) {
	const rule = "one-vote-per-term"
	r := &Run{checked: virtual.Result{Findings: []virtual.Finding{
		{Rule: virtual.RuleNoLeader, Advice: "Randomize."}, {Rule: rule, Advice: "Unused."},
	}}}
	findings := []result.Finding{
		{Subject: subject.Of(subject.Stall, virtual.RuleNoLeader)},
		{Subject: subject.Of(subject.Raft, rule), Advice: "Save the vote."},
	}
	r.describeOwn(findings)
	if findings[0].Advice != "Randomize." || findings[1].Advice != "Save the vote." {
		t.Errorf("got %+v", findings)
	}
}
