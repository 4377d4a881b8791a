package main

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
)

func TestLeaseReadsHoldUpToTheirBoundOfDrift(t *testing.T) {
	short.SkipLong(t, "each search takes seconds")
	t.Parallel()
	search := func(drift string) []string {
		return []string{
			"--seed", "1", "--clusters", "40", "--clock-drift", drift, "--", "--reads", "lease",
		}
	}
	bound := fmt.Sprintf("%.0f%%", 100*(raft.MaxDrift-1))
	passVirtual(t, "search", search(bound)...).expect(t, "clock drift above "+bound)

	args := append([]string{"search", "--json", "--store", t.TempDir()}, search("100%")...)
	output, _ := maelraft(args...).CombinedOutput() // the exit code is in the document
	for _, want := range []string{
		`"exit_code": 1`, `"clock_drift_percent": 100`, `"drift": {`,
		"Broken: not-linearizable", "100% fast:",
	} {
		if !strings.Contains(string(output), want) {
			t.Errorf("want %q in:\n%s", want, output)
		}
	}
}
