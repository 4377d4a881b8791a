package diagnosis

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/workload/linkv"
)

// A finding with a cause leads the findings and the reasons, but it does not hide that the user has
// stopped the test.
func TestExplainedFindingLeads(t *testing.T) {
	cas := &history.Op{Operation: &linkv.CAS{}, Outcome: history.Fail, Code: history.NotSupported}
	h := &history.History{Workload: "lin-kv", Ops: []*history.Op{cas}}
	for stopped, want := range map[bool]string{false: "no cas", true: "other"} {
		causes := result.CausesOf([]string{"other", "no cas"}, checker.Unknown, checker.Unknown)
		causes[1].Op = cas
		r := &result.Result{}
		r.Conclude(causes)
		Explain(r, Run{History: h, Stopped: stopped})
		if summary.FirstFinding(*r).Text != want || r.Reasons[0] != want {
			t.Errorf("stopped %v: %q, %+v", stopped, r.Reasons, r.Findings)
		}
	}
}

func TestExplainedFindingStaysBehindWorseOne(t *testing.T) {
	cas := &history.Op{Operation: &linkv.CAS{}, Outcome: history.Fail, Code: history.NotSupported}
	r := &result.Result{}
	r.Conclude(result.Causes{
		{Text: "no cas", Official: checker.Valid, Strict: checker.Invalid, Op: cas},
		{Text: "worse", Official: checker.Invalid, Strict: checker.Invalid},
	})
	Explain(r, Run{History: &history.History{Ops: []*history.Op{cas}}})
	if summary.FirstFinding(*r).Text != "worse" {
		t.Errorf("%+v", r.Findings)
	}
}

// causeOf returns the cause for an anomaly that the strict rules reject.
func causeOf(anomaly string) result.Cause {
	about := subject.Of(subject.History, anomaly)
	return result.Cause{Subject: about, Anomaly: anomaly, Strict: checker.Invalid}
}

func TestLostDataLeadsEvenIfOnlyACycleIsExplained(t *testing.T) {
	h := runWithKill(majority).History
	h.Ops = []*history.Op{registerAt(1, isolation.Write, 1), registerAt(20, isolation.Read, 0)}
	r := &result.Result{}
	r.Checked.Strict.Add(checker.Anomaly{Name: isolation.ReadSkew, Ops: h.Ops})
	r.Checked.Strict.Add(checker.Anomaly{Name: logs.LostWrite, Ops: h.Ops[1:]})
	cycle := causeOf(isolation.ReadSkew)
	cycle.Official = checker.Invalid
	r.Conclude(result.Causes{cycle, causeOf(logs.LostWrite)})
	unexplained := r.Causes[0].Anomaly
	Explain(r, Run{History: h, StorageUnknown: true})
	f := r.Findings[0]
	if unexplained != logs.LostWrite || f.Name != logs.LostWrite || f.Advice == "" {
		t.Errorf("%s leads at first, and then %+v", unexplained, f)
	}
}
