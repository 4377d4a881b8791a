package report

import (
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
)

func TestUncheckedListsWhatAPassLeavesOut(t *testing.T) {
	rules := []RaftRule{{Name: "a", Checked: true}, {Name: "b", Why: "it had no occasion"}}
	for _, c := range []struct {
		change   func(*Result)
		name     string
		isRemark bool
	}{
		{func(r *Result) { r.Faults.Effective = map[string]int{"kill": 1} }, "", false},
		{func(r *Result) { r.Faults.Effective = map[string]int{"loss": 0} }, "no-effect", false},
		{func(r *Result) { r.Faults.Effective = map[string]int{"power-cut": 1} }, "power-cut", true},
		{func(r *Result) { r.MaxOutage = time.Second }, "max-outage", true},
		{func(r *Result) { r.Raft = &Raft{Rules: rules} }, "", false},
		{func(r *Result) { r.Raft = &Raft{Rules: rules, Counts: true} }, "raft", false},
		{func(r *Result) { r.Raft = &Raft{Note: "n0 was wiped"} }, "raft", true},
		{func(r *Result) { r.Raft = &Raft{Findings: []RaftFinding{{Warning: "x"}}} }, "raft", true},
		{func(r *Result) { r.Faults.Stops.Failing = 1 }, "", false},
		{func(r *Result) {
			r.Faults.Effective = map[string]int{"kill": 1}
			r.Faults.Stops.Failing = 1
		}, "recovery", false},
	} {
		r := Result{Verdict: checker.Valid}
		c.change(&r)
		all, names := r.Answer().Unchecked, ""
		for _, u := range all {
			names += u.Name
			if slices.Contains(r.Remarks(), u.Text) != c.isRemark {
				t.Errorf("%q, but the remarks are %q", u.Text, r.Remarks())
			}
		}
		if names != c.name {
			t.Errorf("got %+v, want %q", all, c.name)
		}
	}
}
