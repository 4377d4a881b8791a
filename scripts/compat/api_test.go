package compat

import (
	"flag"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var apidiff = flag.String("apidiff", "", "the program built from scripts/tools/apidiff")

func TestGoAPIOfReleases(t *testing.T) {
	if *apidiff == "" {
		t.Skip("make compat runs this test")
	}
	releases, err := Releases()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range releases {
		cmd := exec.Command(*apidiff, "diff", "../..", filepath.Join(r.Dir(), APIFile))
		cmd.Stderr = t.Output()
		changes, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", cmd, err)
		}
		for line := range strings.Lines(string(changes)) {
			change, isChange := strings.CutPrefix(line, "- ")
			if !isChange {
				continue // the library prints diagnostics of its own
			}
			if name, _, _ := strings.Cut(change, ": "); !r.Conflicts(name) {
				t.Errorf("incompatible with %s: %s", r, strings.TrimSpace(change))
			}
		}
	}
}

func TestOnlyListedNamesOfTheFirstReleaseConflict(t *testing.T) {
	first, second := Release{Number: 1}, Release{Number: 2}
	const name = "./raft.New"
	if !first.Conflicts(name) || first.Conflicts("./raft.Ne") || second.Conflicts(name) {
		t.Error("./raft.New must conflict, by its whole name, and only for release 1")
	}
}
