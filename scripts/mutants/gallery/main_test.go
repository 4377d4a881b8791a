package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func loadAll(t *testing.T) []bug {
	t.Chdir("../../..")
	bugs, err := load(listDir)
	if err != nil || len(bugs) == 0 {
		t.Fatal(len(bugs), err)
	}
	return bugs
}

// Every bug applies to the current code. `make gallery` checks that its tests catch it.
func TestBugsApply(t *testing.T) {
	dir := t.TempDir()
	for _, b := range loadAll(t) {
		if _, err := writeOverlay(dir, []bug{b}, always); err != nil {
			t.Error(err)
		}
	}
}

func TestBugsNameTests(t *testing.T) {
	for _, b := range loadAll(t) {
		for _, c := range b.tests {
			name, _, _ := strings.Cut(c.test, "/")
			files, _ := filepath.Glob(filepath.Join(c.pkg, "*_test.go"))
			declares := func(file string) bool {
				text, _ := os.ReadFile(file)
				return strings.Contains(string(text), "func "+name+"(")
			}
			if !slices.ContainsFunc(files, declares) {
				t.Errorf("%s: there is no test %v", b.name, c)
			}
		}
	}
}

func TestChoose(t *testing.T) {
	bugs := loadAll(t)
	if chosen, err := choose(bugs, "figure-8"); err != nil || len(chosen) != 1 {
		t.Errorf("a name chose %d bugs: %v", len(chosen), err)
	}
	chosen, err := choose(bugs, "^raft/wal/")
	isElsewhere := func(b bug) bool { return b.edits[0].pkg != "raft/wal" }
	if err != nil || len(chosen) < 2 || slices.ContainsFunc(chosen, isElsewhere) {
		t.Errorf("a package chose %v: %v", chosen, err)
	}
	if _, err := choose(bugs, "figure-9"); err == nil {
		t.Error("an unknown name was accepted")
	}
}
