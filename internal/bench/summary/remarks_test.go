package summary

import (
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
)

func TestUncheckedListsWhatAPassLeavesOut(t *testing.T) {
	rules := []result.RaftRule{{Name: "a", Checked: true}, {Name: "b", Why: "it had no occasion"}}
	for _, c := range []struct {
		change   func(*result.Result)
		name     string
		isRemark bool
	}{
		{func(r *result.Result) { r.Faults.Effective = map[string]int{"kill": 1} }, "", false},
		{
			func(r *result.Result) {
				r.Faults.Effective = map[string]int{"loss": 0}
			}, "no-effect", false,
		},
		{
			func(r *result.Result) {
				r.Faults.Effective = map[string]int{"power-cut": 1}
			}, "power-cut", true,
		},
		{func(r *result.Result) { r.MaxOutage = time.Second }, "max-outage", true},
		{func(r *result.Result) { r.Raft = &result.Raft{Rules: rules} }, "", false},
		{
			func(r *result.Result) {
				r.Raft = &result.Raft{Rules: rules, Counts: true}
			}, "raft", false,
		},
		{func(r *result.Result) { r.Raft = &result.Raft{Note: "n0 was wiped"} }, "raft", true},
		{func(r *result.Result) {
			r.Raft = &result.Raft{Findings: []result.RaftFinding{{Warning: "x"}}}
		}, "raft", true},
		{func(r *result.Result) { r.Faults.Stops.Failing = 1 }, "", false},
		{func(r *result.Result) {
			r.Faults.Effective = map[string]int{"kill": 1}
			r.Faults.Stops.Failing = 1
		}, "recovery", false},
	} {
		r := result.Result{Verdict: checker.Valid}
		c.change(&r)
		all, names := AnswerOf(r).Unchecked, ""
		for _, u := range all {
			names += u.Name
			if slices.Contains(Remarks(r), u.Text) != c.isRemark {
				t.Errorf("%q, but the remarks are %q", u.Text, Remarks(r))
			}
		}
		if names != c.name {
			t.Errorf("got %+v, want %q", all, c.name)
		}
	}
}
