package main

import (
	"path/filepath"

	"maelraft/scripts/mutants/plants"
)

// The Raft whose followers repeat forwarded requests, with its correct designs and its bugs.
var (
	retryRaft    = filepath.Join(plants.Dir, "retries.py")
	retryDesigns = []string{"timer", "new-leader", "one-at-a-time", "own-log"}
	retryBugs    = []string{
		"table-not-installed", "table-not-restored", "table-only-on-leader",
		"checked-before-append", "result-not-kept", "lower-number-skipped", "retry-gets-new-id",
		"refusal-passed-on",
	}
)

// retryAttempts are those at the optional point of the sixth stage.
func retryAttempts() (all []attempt) {
	const stage = "raft-snapshots"
	for _, design := range retryDesigns {
		args := []string{"--bin", retryRaft, "--", "--design", design}
		all = append(all, attempt{"retries-" + design, stage, args, passed})
	}
	for _, bug := range retryBugs {
		args := []string{"--bin", retryRaft, "--", "--bug", bug}
		all = append(all, attempt{bug, stage, args, bySearch})
	}
	return all
}
