package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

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
		`{"seconds": 4, "seconds_to_find": 3, "finding": {"rule": "b", "actions": 7, "cluster": 8}}`,
		`{"seconds": 9, "seconds_to_find": 1, "finding": {"rule": "a", "actions": 12}}`,
		`{"seconds": 5, "seconds_to_find": 2, "finding": {"rule": "b", "actions": 9}}`)
	runs[2].replayed = true
	for n, want := range map[int]string{
		1: "| bug | 0 of 1 | | | | | | |\n",
		2: "| bug | 1 of 2 | 0 | 3.0 | 3.0 | 4.0 | 8 | 7 |\n",
		3: "| bug | 2 of 3 | 1 | 2.0 | 3.0 | 9.0 | 8 | 12 |\n",
		4: "| bug | 3 of 4 | 1 | 2.0 | 3.0 | 9.0 | 8 | 12 |\n",
	} {
		if got := (searches{name: "bug", runs: runs[:n]}).line(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTablesNameTheSlowestBugsAndEveryMiss(t *testing.T) {
	bugs := []searches{{"missed", "a", decodeAll[search](t, `{"verdict": "valid"}`)}}
	for i := 1; i <= slowestShown+1; i++ {
		found := fmt.Sprintf(`{"verdict": "invalid", "seconds_to_find": %d, "finding": {}}`, i)
		bugs = append(bugs, searches{fmt.Sprint("bug", i), "b", decodeAll[search](t, found)})
	}
	for text, wanted := range map[string][]string{
		findingsTables(bugs):      {"| a | 0 of 1 |", "| b | 6 of 6 |", "| missed |", "| bug2 |"},
		noFindingsTable(bugs[:2]): {"| a | 1 of 1 |", "| b | 0 of 1 |", "bug1 is invalid"},
	} {
		for _, want := range wanted {
			if !strings.Contains(text, want) || strings.Contains(text, "| bug1 |") {
				t.Errorf("want %q, and no row for bug1:\n%s", want, text)
			}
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
	var names, listed []string
	for _, match := range regexp.MustCompile(`(?m)^    "([\w-]+)": "`).FindAllSubmatch(source, -1) {
		names = append(names, string(match[1]))
	}
	for _, bug := range plantedBugs {
		listed = append(listed, bug.name)
	}
	slices.Sort(names)
	slices.Sort(listed)
	if !slices.Equal(names, listed) {
		t.Errorf("raft.py has the bugs %q, and the table has %q", names, listed)
	}
}

func TestReplayMustBeExact(t *testing.T) {
	const finding = `"finding": {"rule": "a", "story": ["x"]}`
	found := decodeAll[search](t, `{"finding": {"rule": "a", "story": ["x"], "cluster": 3}}`)[0]
	for replay, want := range map[string]bool{
		`{"exit_code": 1, ` + finding + `}`:                          true,
		`{"exit_code": 2, ` + finding + `}`:                          false,
		`{"exit_code": 1, "skipped": 1, ` + finding + `}`:            false,
		`{"exit_code": 1, "finding": {"rule": "a", "story": ["y"]}}`: false,
		`{"exit_code": 1}`:                                           false,
	} {
		if found.isRepeatedBy(decodeAll[search](t, replay)[0]) != want {
			t.Errorf("%s: want %v", replay, want)
		}
	}
}

func TestEverySearchTableHasItsOwnSection(t *testing.T) {
	t.Chdir("../../..")
	all, err := searchTables(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("results/raft-rules.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, table := range all {
		if n := strings.Count(string(page), "\n"+table.heading+"\n"); n != 1 {
			t.Errorf("the page has %q %d times", table.heading, n)
		}
	}
	chosen, err := chooseTables(all, "", "timeouts-not-random,snapshots")
	if err != nil || len(chosen) != 1 || len(chosen[0].subjects) != 1+len(snapshotBugs) {
		t.Errorf("got %+v, %v", chosen, err)
	}
	if _, err := chooseTables(all, "correct", "figure-8"); err == nil {
		t.Error("a bug of another table is accepted")
	}
}
