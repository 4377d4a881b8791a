package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Package workbench tests search and replay on other programs. These tests need our node.

// virtualPass is the outcome of search or replay with --json and exit code 0.
type virtualPass struct {
	Store    string
	Coverage struct{ Elections, Commits, Restarts int }
	text     string // on stderr
}

func passVirtual(t *testing.T, command string, args ...string) (r virtualPass) {
	t.Helper()
	cmd := maelraft(append([]string{command, "--json", "--store", t.TempDir()}, args...)...)
	var text strings.Builder
	cmd.Stderr = &text
	document, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(document, &r)
	}
	if err != nil {
		t.Fatalf("%v; stdout: %s\nstderr: %s", err, document, &text)
	}
	r.text = text.String()
	return r
}

func (r virtualPass) expect(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(r.text, text) {
			t.Errorf("want %q in:\n%s", text, r.text)
		}
	}
}

func TestSearchDefaultsToTheBuiltInNode(t *testing.T) {
	t.Parallel()
	r := passVirtual(t, "search", "--seed", "1", "--clusters", "4")
	r.expect(t, "of the built-in node", "Played: 4 clusters, and 32 for retries,",
		"14 of Raft's 14 rules")
	if c := r.Coverage; c.Elections == 0 || c.Commits == 0 || c.Restarts == 0 {
		t.Errorf("the coverage is %+v", c)
	}
}

func TestReplayDefaultsToTheBuiltInNode(t *testing.T) {
	t.Parallel()
	const schedule = `{"version":1,"seed":1,"nodes":3,"disks":true,"actions":[
{"id":1,"do":"wake","node":"n0"},
{"id":2,"do":"deliver","node":"n1","src":"n0","type":"request_vote","cause":1},
{"id":3,"do":"restart","node":"n1"}]}`
	file := filepath.Join(t.TempDir(), "schedule.json")
	if err := os.WriteFile(file, []byte(schedule), 0o600); err != nil {
		t.Fatal(err)
	}
	r := passVirtual(t, "replay", file, "--", "--reads", "lease")
	r.expect(t, "3. n1 crashes and restarts", " replay "+r.Store+" -- --reads lease\n")
	if log := readFile(t, r.Store, "node-logs/n1.log"); strings.Count(log, "leases=true") != 2 {
		t.Errorf("the flag must reach both starts of the node:\n%s", log)
	}
}
