package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"maelraft/scripts/internal/stats"
)

const (
	// baseline is the commit of release 4, the last one whose search had no calm phase.
	baseline = "287e0d9b"
	// costRounds is how often each bench is measured, each time with another seed.
	costRounds = 3
	// A round subtracts a search of startClusters from one that has costClusters more. That
	// leaves out the start of the processes and the check of determinism.
	startClusters, costClusters = 10, 400
)

// measureCost returns the table of the CPU time of a cluster, for the bench and for the baseline.
// The two take turns, so that a change in the machine's speed affects both.
func measureCost(rafts []subject, dir string) (string, error) {
	old, err := buildBaseline(dir)
	if err != nil {
		return "", err
	}
	text := "| Node | ms at " + baseline + " | ms now | Ratio | Ratios of the rounds |\n" +
		"|---|---|---|---|---|\n"
	for _, raft := range rafts {
		var before, now []float64
		for seed := *first; seed < *first+costRounds; seed++ {
			a, err := clusterCost(old, raft, seed, dir)
			if err != nil {
				return "", err
			}
			b, err := clusterCost(*bench, raft, seed, dir)
			if err != nil {
				return "", err
			}
			before, now = append(before, a), append(now, b)
		}
		text += costLine(raft.name, before, now)
	}
	return text, nil
}

// costLine returns the row of a node, with the medians of its rounds.
func costLine(name string, before, now []float64) string {
	var ratios []float64
	for i := range before {
		ratios = append(ratios, now[i]/before[i])
	}
	return fmt.Sprintf("| %s | %.1f | %.1f | %.2f | %.2f to %.2f |\n", name, stats.Median(before),
		stats.Median(now), stats.Median(ratios), slices.Min(ratios), slices.Max(ratios))
}

// clusterCost returns the CPU time of one cluster in milliseconds.
func clusterCost(bench string, raft subject, seed int, dir string) (float64, error) {
	start, err := runSearch(bench, raft, seed, startClusters, dir)
	if err != nil {
		return 0, err
	}
	more := cmp.Or(*clusters, costClusters)
	long, err := runSearch(bench, raft, seed, startClusters+more, dir)
	if err != nil {
		return 0, err
	}
	if long.Verdict != "valid" {
		return 0, fmt.Errorf("%s, seed %d: %v", raft.name, seed, long)
	}
	return 1000 * (long.cpu - start.cpu).Seconds() / float64(more), nil
}

// buildBaseline builds the program of the baseline's commit in a directory, and returns its path.
func buildBaseline(dir string) (string, error) {
	source, err := filepath.Abs(filepath.Join(dir, baseline))
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(source, 0o755); err != nil {
		return "", err
	}
	archive, program := source+".tar", filepath.Join(source, "maelraft")
	for _, words := range [][]string{
		{"git", "archive", "-o", archive, baseline},
		{"tar", "-xf", archive, "-C", source},
		{"make", "-C", source, "build", "BIN=" + program},
	} {
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			return "", fmt.Errorf("cannot build %s: %s: %w\n%s", baseline, words[0], err, out)
		}
	}
	return program, nil
}
