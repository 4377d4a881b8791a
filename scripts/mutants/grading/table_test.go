package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestLineCountsOnlyTheRightRuleInTime(t *testing.T) {
	const right, other = `{"rule": "log-matching"}`, `{"rule": "commit-by-majority"}`
	r := row{bug: plantedBug{name: "no-consistency-check", rule: "log-matching"}}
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

func decodeAll[T any](t *testing.T, documents ...string) (all []T) {
	t.Helper()
	if err := json.Unmarshal([]byte("["+strings.Join(documents, ",")+"]"), &all); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestSearchLineCountsMissesButDoesNotTimeThem(t *testing.T) {
	runs := decodeAll[search](t,
		`{"seconds": 50}`,
		`{"seconds": 4, "seconds_to_find": 3, "finding": {"rule": "b", "actions": 7}}`,
		`{"seconds": 9, "seconds_to_find": 1, "finding": {"rule": "a", "actions": 12}}`,
		`{"seconds": 5, "seconds_to_find": 2, "finding": {"rule": "b", "actions": 9}}`)
	for n, want := range map[int]string{
		0: "| bug | not run | | | | | |\n",
		1: "| bug | 0 of 1 | | | | | |\n",
		2: "| bug | 1 of 2 | b | 3.0 | 3.0 | 4.0 | 7 |\n",
		3: "| bug | 2 of 3 | a (1), b (1) | 2.0 | 3.0 | 9.0 | 12 |\n",
		4: "| bug | 3 of 4 | b (2), a (1) | 2.0 | 3.0 | 9.0 | 12 |\n",
	} {
		if got := searchLine("bug", runs[:n]); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCorrectLineCountsFindingsOfAllTests(t *testing.T) {
	grades := decodeAll[document](t,
		`{"passed": true, "stages": [{"tests": [{}, {"findings": [{"name": "a"}]}]}]}`,
		`{"stages": [{"tests": [{"busy": "late"}]}, {"tests": [{"findings": [{}, {}]}]}]}`,
		`{"error": "no program"}`)
	if got, want := correctLine("node", grades), "| node | 1 of 3 | 4 | 1 | 3 |\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEveryBugOfThePythonRaftIsListed(t *testing.T) {
	source, err := os.ReadFile(filepath.Join("../../..", pythonRaft))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, match := range regexp.MustCompile(`(?m)^    "([\w-]+)": "`).FindAllSubmatch(source, -1) {
		names = append(names, string(match[1]))
	}
	chosen, err := chooseBugs(plantedBugs, strings.Join(names, ","))
	if err != nil || len(chosen) != len(plantedBugs) || len(names) != len(plantedBugs) {
		t.Errorf("raft.py has %d bugs, and the table has %d: %v", len(names), len(plantedBugs), err)
	}
}
