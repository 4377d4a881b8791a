package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"maelraft/scripts/mutants/plants"
)

// attempt is a program that takes the course or one stage.
type attempt struct {
	name, challenge string
	args            []string // of maelraft test, which select the program
	want            string   // a check that must fail, or passed
}

const passed = "passed"

// notLinearizable stands for a finding of the search, unless a test's clients have one before it.
const notLinearizable = "not-linearizable"

func correctRafts() []attempt {
	return []attempt{
		{"our node", "raft", []string{"--bin", *bench}, passed},
		{"the minimal node", "raft", []string{"--bin", *bench, "--", "minimal"}, passed},
		{"the Raft in Python", "raft", []string{"--bin", pythonRaft}, passed},
	}
}

// snapshotAttempts are those at the stage that only a search grades.
func snapshotAttempts() []attempt {
	const stage = "raft-snapshots"
	all := []attempt{
		{"snapshots.py", stage, []string{"--bin", snapshotRaft}, passed},
		{"raft.py", stage, []string{"--bin", pythonRaft}, "catch-up"},
	}
	for _, bug := range snapshotBugs {
		args := []string{"--bin", snapshotRaft, "--", "--bug", bug}
		all = append(all, attempt{bug, stage, args, bySearch})
	}
	return all
}

// attempts writes the programs of the plants to a directory.
func attempts(dir string) ([]attempt, error) {
	variants, err := habitAttempts(dir)
	if err != nil {
		return nil, err
	}
	all := append(correctRafts(), variants...)
	for _, bug := range plantedBugs {
		want := "rule " + bug.rule
		switch bug.rule {
		case "":
			want = "clients"
		case bySearch:
			want = bySearch
		}
		all = append(all, attempt{bug.name, bug.stage, pythonArgs(bug.name), want})
	}
	all = slices.Concat(all, snapshotAttempts(), retryAttempts())
	planted, err := plants.Load(plants.Dir)
	if err != nil {
		return nil, err
	}
	for _, p := range planted {
		if p.Stage == "" {
			continue
		}
		program, err := p.Write(dir)
		if err != nil {
			return nil, err
		}
		want := bySearch
		if p.Rule == notLinearizable {
			want = notLinearizable
		}
		all = append(all, attempt{p.Name, p.Stage, []string{"--bin", program}, want})
	}
	return all, nil
}

// wants reports whether an outcome is the expected one.
func (a attempt) wants(outcome string) bool {
	if a.want == notLinearizable {
		return slices.Contains([]string{bySearch, "clients", "load", "faults"}, outcome)
	}
	if a.want == bySearch && strings.HasPrefix(outcome, "rule ") {
		return true
	}
	if prefix, anyRule := strings.CutSuffix(a.want, anyFinding); anyRule {
		return strings.HasPrefix(outcome, prefix)
	}
	return outcome == a.want
}

// checkCourse checks the course end to end, through --json as an autograder would. The correct
// Rafts must pass every stage. With a planted bug or stall, the Raft in Python must fail the stage
// that teaches the rule, and for that reason.
func checkCourse(dir string) error {
	all, err := attempts(dir)
	if err != nil {
		return err
	}
	var running errgroup.Group
	running.SetLimit(*parallel)
	for _, a := range all {
		if !isListed(*bugs, a.name) {
			continue
		}
		running.Go(func() (err error) {
			outcomes, report := a.grade().outcomes()
			got := strings.Join(outcomes, ", ")
			if !slices.ContainsFunc(outcomes, a.wants) {
				err = errors.New("the course gave an unexpected grade")
				got = fmt.Sprintf("UNEXPECTED: %s, want %s. %s", got, a.want, report)
			}
			fmt.Printf("%-17s %-32s %s\n", a.challenge, a.name, got)
			return err
		})
	}
	return running.Wait()
}

// document has the fields of --json that this program needs.
type document struct {
	Passed bool
	Error  string
	Stages []struct {
		Passed bool
		Checks []struct {
			Name, Found string
			Passed      bool
		}
		Tests []struct {
			Report, Busy string
			Findings     []struct{}
		}
	}
}

// grade takes the course or the stage, with further options of maelraft test.
func (a attempt) grade(options ...string) (doc document) {
	args := slices.Concat([]string{"test", "--json", "--challenge", a.challenge}, options, a.args)
	out, exit := exec.Command(*bench, args...).Output()
	if err := json.Unmarshal(out, &doc); err != nil {
		return document{Error: fmt.Sprintf("no document (%v): %v", exit, err)}
	}
	return doc
}

// outcomes returns passed, or else the failed checks and the report of the last test that had one.
func (doc document) outcomes() (outcomes []string, report string) {
	switch {
	case doc.Error != "":
		return []string{doc.Error}, ""
	case doc.Passed:
		return []string{passed}, ""
	}
	for _, stage := range doc.Stages {
		for _, check := range stage.Checks {
			if !check.Passed && !strings.HasPrefix(check.Found, "could not be checked") {
				outcomes = append(outcomes, check.Name)
			}
		}
		if !stage.Passed && len(stage.Tests) > 0 {
			report = stage.Tests[len(stage.Tests)-1].Report
		}
	}
	return outcomes, report
}
