// Command course checks the Raft course end to end, through --json as an autograder would. Our node
// and the tutorial-style Raft in Python must pass every stage. With a planted bug, that Raft must
// fail the stage that teaches the rule, and for that reason.
//
// Run it from the root of the repository.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

const python = "maelstrom/workbench/testdata/raft/raft.py"

var (
	bench    = flag.String("bench", "bin/maelraft", "the maelraft program")
	parallel = flag.Int("parallel", 3, "number of concurrent runs")
)

// attempt is a program that takes the course or one stage.
type attempt struct {
	challenge, bin, bug string
	want                string // a check that must fail, or passed
}

const passed = "passed"

func attempts() []attempt {
	return []attempt{
		{"raft", *bench, "", passed},
		{"raft", python, "", passed},
		{"raft-election", python, "two-votes-per-term", "rule one-vote-per-term"},
		{"raft-election", python, "half-is-a-majority", "rule elected-by-majority"},
		{"raft-election", python, "stale-terms-count", "rule stale-terms-rejected"},
		{"raft-replication", python, "no-consistency-check", "rule log-matching"},
		{"raft-replication", python, "commit-to-the-log-end", "rule state-machine-safety"},
		{"raft-replication", python, "truncate-always", "rule acknowledged-entries-stay"},
		{"raft-safety", python, "vote-for-a-short-log", "rule election-restriction"},
		{"raft-safety", python, "longer-log-wins", "rule election-restriction"},
		{"raft-safety", python, "figure-8", "rule commit-in-current-term"},
		{"raft-persistence", python, "vote-not-saved", "rule one-vote-per-term"},
		{"raft-reads", python, "stale-read", "clients"},
	}
}

func main() {
	flag.Parse()
	var wg sync.WaitGroup
	var failed atomic.Bool
	slots := make(chan struct{}, max(*parallel, 1))
	for _, a := range attempts() {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			outcomes, report := a.run()
			got := strings.Join(outcomes, ", ")
			if !slices.Contains(outcomes, a.want) {
				failed.Store(true)
				got = fmt.Sprintf("UNEXPECTED: %s, want %s. %s", got, a.want, report)
			}
			name := a.bin
			if a.bug != "" {
				name = a.bug
			}
			fmt.Printf("%-17s %-42s %s\n", a.challenge, name, got)
		})
	}
	wg.Wait()
	if failed.Load() {
		os.Exit(1)
	}
}

// document has the fields of --json that this program needs.
type document struct {
	Passed bool
	Error  string
	Stages []struct {
		Passed bool
		Checks []struct {
			Name   string
			Passed bool
		}
		Tests []struct{ Report string }
	}
}

// run returns passed, or else the failed checks and the report of the last test that had one.
func (a attempt) run() (outcomes []string, report string) {
	args := []string{"test", "--json", "--challenge", a.challenge, "--bin", a.bin}
	if a.bug != "" {
		args = append(args, "--", "--bug", a.bug)
	}
	out, exit := exec.Command(*bench, args...).Output()
	var doc document
	switch err := json.Unmarshal(out, &doc); {
	case err != nil:
		return []string{fmt.Sprintf("no document (%v): %v", exit, err)}, ""
	case doc.Error != "":
		return []string{doc.Error}, ""
	case doc.Passed:
		return []string{passed}, ""
	}
	for _, stage := range doc.Stages {
		for _, check := range stage.Checks {
			if !check.Passed {
				outcomes = append(outcomes, check.Name)
			}
		}
		if !stage.Passed && len(stage.Tests) > 0 {
			report = stage.Tests[len(stage.Tests)-1].Report
		}
	}
	return outcomes, report
}
