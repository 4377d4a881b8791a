// Command mistakes runs clusters of `maelraft serve` under load, and makes the mistakes of an
// operator. A seed draws the steps from the table in steps.go. After the steps, the test repairs
// the cluster as the manual says, and reads everything back. A seed fails with these verdicts:
//
//	lost     a write that was acknowledged at a member's address is missing
//	foreign  the cluster has a write that was sent to another cluster
//	status   `maelraft status` exits with 0 for addresses that serve different clusters
//	stuck    a correct operation or the repair fails, although a majority's disks are intact
//
// exceptions.go lists the situations in which the manual allows a loss.
//
// The test uses only the command line and HTTP, on loopback addresses. A seed always takes the same
// steps, but their timing varies. `make mistakes` runs it.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
)

func main() {
	bin := flag.String("bin", "bin/maelraft", "the `program` to test")
	first := flag.Uint64("first", 0, "the first `seed`")
	seeds := flag.Uint64("seeds", 8, "the `number` of seeds")
	parallel := flag.Int("parallel", 16, "the `number` of seeds that run at once")
	verbose := flag.Bool("v", false, "also print the steps of seeds that pass")
	flag.Parse()
	if *seeds == 0 || *parallel < 1 || flag.NArg() > 0 {
		fmt.Fprintln(os.Stderr,
			"mistakes: -seeds and -parallel must be positive; it takes only flags")
		os.Exit(2)
	}
	program, err := filepath.Abs(*bin)
	if err == nil {
		s := summary{program: program, verbose: *verbose, met: counts{}, excused: counts{}}
		err = s.run(*first, *seeds, *parallel)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "mistakes:", err)
		os.Exit(1)
	}
}

// summary runs seeds, and collects their results.
type summary struct {
	program string
	verbose bool

	mu      sync.Mutex
	failed  []string
	writes  int
	met     counts // seeds that were in the situation of an exception
	excused counts // seeds that would have failed without the exception
}

type counts map[*exception]int

func (s *summary) run(first, seeds uint64, parallel int) error {
	var all errgroup.Group
	all.SetLimit(parallel)
	for seed := first; seed < first+seeds; seed++ {
		all.Go(func() error { return s.runSeed(seed) })
	}
	if err := all.Wait(); err != nil {
		return err
	}
	fmt.Printf("%d of %d seeds passed, with %d acknowledged writes\n",
		seeds-uint64(len(s.failed)), seeds, s.writes)
	for _, e := range exceptions {
		fmt.Printf("exception %q (%s): arose in %d seeds, excused %d\n",
			e.name, e.page, s.met[e], s.excused[e])
	}
	if len(s.failed) > 0 {
		return errors.New("failed seeds: " + strings.Join(s.failed, ", "))
	}
	return nil
}

// runSeed runs a seed and prints its result. It returns an error only if it cannot do that.
func (s *summary) runSeed(seed uint64) error {
	dir, err := os.MkdirTemp("", fmt.Sprintf("maelraft-mistakes-%d-", seed))
	if err != nil {
		return err
	}
	site := newSite(s.program, dir, seed)
	failures := site.run()

	s.mu.Lock()
	defer s.mu.Unlock()
	s.writes += site.ledger.acknowledgedCount()
	for e := range site.met {
		s.met[e]++
	}
	for e := range site.excused {
		s.excused[e]++
	}
	if len(failures) == 0 {
		fmt.Printf("seed %d: ok: %s\n", seed, strings.Join(site.steps, ", "))
		if s.verbose {
			fmt.Print(site.journal.String())
		}
		return os.RemoveAll(dir)
	}
	fmt.Printf("seed %d: FAILED: %s\n%s",
		seed, strings.Join(site.steps, ", "), site.journal.String())
	var verdicts []string
	for _, f := range failures {
		verdicts = append(verdicts, f.verdict)
		fmt.Printf("  %s: %s\n", f.verdict, f.text)
	}
	s.failed = append(s.failed, fmt.Sprintf("%d (%s)", seed, strings.Join(verdicts, ", ")))
	fmt.Printf("  logs and data: %s\n", dir)
	fmt.Printf("  to repeat: go run ./scripts/mistakes -bin %s -first %d -seeds 1\n",
		s.program, seed)
	return os.WriteFile(filepath.Join(dir, "steps.txt"), []byte(site.journal.String()), 0o644)
}
