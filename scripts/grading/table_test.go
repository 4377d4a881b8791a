package main

import (
	"testing"
	"time"
)

func TestLineCountsOnlyTheRightRuleInTime(t *testing.T) {
	const right, other = `{"rule": "log-matching"}`, `{"rule": "commit-by-majority"}`
	r := row{bug: "no-consistency-check"}
	for seconds, result := range map[time.Duration]string{
		10: `{"verdict": "invalid", "raft": {"findings": [` + other + `,` + right + `]}}`,
		20: `{"verdict": "invalid", "raft": {"findings": [` + other + `]}}`,
		30: `{"verdict": "invalid", "raft": {"findings": [` + right + `]}}`,
		40: `{"verdict": "valid"}`,
		61: `{"verdict": "invalid", "raft": {"findings": [` + right + `]}}`,
	} {
		run, err := parseResult([]byte(result), seconds*time.Second)
		if err != nil {
			t.Fatal(err)
		}
		r.runs = append(r.runs, run)
	}
	want := "| no-consistency-check | log-matching | 4 of 5 | 3 | 2 | 2 | 30 | 61 |\n"
	if got := r.line(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
