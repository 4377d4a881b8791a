package main

import (
	"testing"
	"time"
)

func TestLineCountsOnlyFindingsInTime(t *testing.T) {
	r := row{bug: "b"}
	for seconds, result := range map[time.Duration]string{
		10: `{"verdict": "invalid", "raft": {"findings": [{"rule": "y"}, {"rule": "z"}]}}`,
		20: `{"verdict": "invalid", "raft": {"findings": [{"rule": "x"}]}}`,
		30: `{"verdict": "invalid"}`,
		40: `{"verdict": "valid", "raft": {}}`,
		61: `{"verdict": "invalid", "raft": {"findings": [{"rule": "y"}]}}`,
	} {
		run, err := parseResult([]byte(result), seconds*time.Second)
		if err != nil {
			t.Fatal(err)
		}
		r.runs = append(r.runs, run)
	}
	if got, want := r.line(), "| b | y (2), x (1) | 2 of 5 | 4 | 30 | 61 |\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
