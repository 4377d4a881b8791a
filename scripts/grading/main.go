// Command grading measures how well the bench finds bugs in a Raft. It plants each of ten bugs,
// runs "maelraft test --raft --scenario all" with several seeds, and prints how often the bench
// named the rule that the bug breaks. The bench is not told which bug is planted.
//
//	go run ./scripts/grading                  the tutorial-style Raft in Python, ten seeds
//	go run ./scripts/grading -node maelraft   the mutants of scripts/gallery, as make bug runs them
//	go run ./scripts/grading -bugs none       the correct node, which must have no finding
//
// Run it from the root of the repository.
package main

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
)

// ruleOf has the ten bugs, each with the rule that it breaks. Only the table uses the rules.
var ruleOf = map[string]string{
	"two-votes-per-term":    "one-vote-per-term",
	"vote-for-a-short-log":  "election-restriction",
	"longer-log-wins":       "election-restriction",
	"half-is-a-majority":    "elected-by-majority",
	"stale-terms-count":     "stale-terms-rejected",
	"figure-8":              "commit-in-current-term",
	"no-consistency-check":  "log-matching",
	"commit-to-the-log-end": "state-machine-safety",
	"truncate-always":       "acknowledged-entries-stay",
	"vote-not-saved":        "one-vote-per-term",
}

// noBug stands for the correct node in the list of bugs.
const noBug = "none"

var (
	bench    = flag.String("bench", "bin/maelraft", "the maelraft program whose bench grades the node")
	node     = flag.String("node", "python", "the node to plant the bugs in: python or maelraft")
	bugs     = flag.String("bugs", "", "the bugs to plant instead of all ten; none is the correct node")
	first    = flag.Int("first", 1, "the first seed")
	seeds    = flag.Int("seeds", 10, "runs for each bug, with consecutive seeds")
	parallel = flag.Int("parallel", 4, "number of concurrent runs")
	store    = flag.String("store", "", "keep the files of the runs in this directory")
)

func main() {
	flag.Parse()
	if err := grade(); err != nil {
		fmt.Fprintln(os.Stderr, "grading:", err)
		os.Exit(1)
	}
}

func grade() error {
	if *seeds < 1 || *first < 1 || *parallel < 1 {
		return errors.New("-seeds, -first and -parallel must be at least 1")
	}
	dir := *store
	if dir == "" {
		var err error
		if dir, err = os.MkdirTemp("", "grading"); err != nil {
			return err
		}
		defer os.RemoveAll(dir)
	}
	names := slices.Sorted(maps.Keys(ruleOf))
	if *bugs != "" {
		names = strings.Split(*bugs, ",")
	}
	var rows []row
	for _, bug := range names {
		if ruleOf[bug] == "" && bug != noBug {
			return fmt.Errorf("-bugs: %q is not one of the ten bugs", bug)
		}
		args, err := plant(bug, dir)
		if err != nil {
			return err
		}
		rows = append(rows, row{bug: bug, args: args, runs: make([]run, *seeds)})
	}
	if err := runAll(rows, dir); err != nil {
		return err
	}
	fmt.Print(table(rows))
	return nil
}

// runAll fills in the runs of all rows, -parallel at a time.
func runAll(rows []row, dir string) error {
	slots := make(chan struct{}, *parallel)
	failures := make([]error, len(rows)**seeds)
	var running sync.WaitGroup
	for i := range *seeds { // seed by seed, so that a busy spell does not fall on one bug
		for r, row := range rows {
			slots <- struct{}{}
			running.Go(func() {
				defer func() { <-slots }()
				row.runs[i], failures[r**seeds+i] = runBench(row, *first+i, dir)
				fmt.Fprintln(os.Stderr, row.bug, "seed", *first+i, row.runs[i]) // progress
			})
		}
	}
	running.Wait()
	return errors.Join(failures...)
}
