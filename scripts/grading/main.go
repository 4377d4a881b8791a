// Command grading measures how well the bench finds bugs in a Raft. It plants each of ten bugs,
// runs "maelraft test --raft --scenario all" with several seeds, and prints a table of the rules
// that the bench named. The bench is not told which bug is planted.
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
	"os"
	"strings"
	"sync"
)

const tenBugs = "two-votes-per-term,vote-for-a-short-log,longer-log-wins,half-is-a-majority," +
	"stale-terms-count,figure-8,no-consistency-check,commit-to-the-log-end,truncate-always," +
	"vote-not-saved"

// noBug stands for the correct node in the list of bugs.
const noBug = "none"

var (
	bench    = flag.String("bench", "bin/maelraft", "the maelraft program whose bench grades the node")
	node     = flag.String("node", "python", "the node to plant the bugs in: python or maelraft")
	bugs     = flag.String("bugs", tenBugs, "the bugs to plant; none is the correct node")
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
	var rows []row
	for bug := range strings.SplitSeq(*bugs, ",") {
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
	for r, row := range rows {
		for i := range row.runs {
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
