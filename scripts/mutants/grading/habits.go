package main

import (
	"errors"
	"os"
	"path/filepath"

	"maelraft/scripts/mutants/plants"
)

// habits names the correct variants of plants.txt that must pass all six stages.
var habits = []string{
	"repeated-requests", "peers-in-turn", "batched-input", "timers-first", "rejection-keeps-timer",
	"loyal-follower", "pre-vote",
}

// habitAttempts writes the programs of the habits to a directory.
func habitAttempts(dir string) (all []attempt, err error) {
	snapshots, err := os.ReadFile(snapshotRaft)
	if err != nil {
		return nil, err
	}
	for _, name := range habits {
		p, err := plants.Find(plants.Dir, name)
		if err != nil {
			return nil, err
		}
		// snapshots.py imports the raft.py that is beside it.
		plain := filepath.Join(dir, name, "raft.py")
		compacting := filepath.Join(dir, name, "snapshots.py")
		err = errors.Join(
			os.MkdirAll(filepath.Dir(plain), 0o755),
			os.WriteFile(plain, []byte(p.Program), 0o755),
			os.WriteFile(compacting, snapshots, 0o755))
		if err != nil {
			return nil, err
		}
		all = append(all,
			attempt{name, "raft", []string{"--bin", plain}, passed},
			attempt{name, "raft-snapshots", []string{"--bin", compacting}, passed})
	}
	return all, nil
}
