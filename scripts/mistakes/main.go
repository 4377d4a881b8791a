// Command mistakes runs clusters of three `maelraft serve` processes under write load, and makes
// the mistakes of an operator. It uses only the command line and HTTP, on loopback addresses.
//
//	make mistakes                       # one seed for each incident
//	make mistakes FIRST=9 SEEDS=200
//	go run ./scripts/mistakes -steps 0  # only the incidents
//
// A seed draws six steps from the table in steps.go. They wipe, copy, move and restore directories,
// start old ones again, pass a stale or wrong --peers or --join, repeat commands and kill nodes.
// The test then repairs the cluster as the manual says, and reads everything back.
//
// The seed ends with the next of the incidents in incidents.go: a mistake that makes the replicas
// of the service in ./set differ, a failing snapshot, a panic in Apply, a correct upgrade, or
// damage to all logs. The test follows the advice that the product prints, with its flags and
// indices, and checks which data is back. Throughout, leaders are asked to compare the replicas
// twice a second, except while a difference is expected.
//
// A seed fails with these verdicts:
//
//	lost     a write that was acknowledged at a member's address is missing
//	foreign  the cluster has a write that was sent to another cluster, such as a copy
//	status   `maelraft status` exits with 0 for addresses that serve different clusters
//	stuck    a correct operation or the repair fails, although a majority's disks are intact
//	differs  status or a node's log says that the replicas of a correct service differ
//	silent   an incident is not reported, or its report lacks the advice or names wrong members
//	setup    the test's own work with files or processes has failed
//
// exceptions.go lists the situations in which the manual allows a loss, and the summary counts
// them. A failed seed prints its steps and a command that repeats it, and keeps its logs and
// directories. A seed always takes the same steps, but their timing varies, so a failure may need
// several runs.
package main

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
)

func main() {
	bin := flag.String("bin", "bin/maelraft", "the `program` to test")
	first := flag.Uint64("first", 0, "the first `seed`")
	seeds := flag.Uint64("seeds", uint64(len(incidents)), "the `number` of seeds")
	parallel := flag.Int("parallel", 16, "the `number` of seeds that run at once")
	steps := flag.Uint("steps", 6, "the `number` of steps that a seed draws before its incident")
	verbose := flag.Bool("v", false, "also print the steps of seeds that pass")
	flag.Parse()
	if *seeds == 0 || *parallel < 1 || flag.NArg() > 0 {
		fmt.Fprintln(os.Stderr,
			"mistakes: -seeds and -parallel must be positive; it takes only flags")
		os.Exit(2)
	}
	program, err := filepath.Abs(*bin)
	if err == nil {
		s := summary{
			program: program, steps: int(*steps), verbose: *verbose,
			met: counts{}, needed: counts{},
		}
		err = s.run(*first, *seeds, *parallel)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "mistakes:", err)
		os.Exit(1)
	}
}

// summary runs seeds, and collects their results.
type summary struct {
	program     string
	versionsDir string
	steps       int
	verbose     bool

	mu         sync.Mutex
	failed     []string
	writes     int
	agreements int64
	met        counts // seeds that were in the situation of an exception
	needed     counts // seeds that would have failed without the exception
}

type counts map[*exception]int

func (s *summary) run(first, seeds uint64, parallel int) error {
	var err error
	if s.versionsDir, err = os.MkdirTemp("", "maelraft-mistakes-versions-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.versionsDir)
	if err := buildVersions(s.versionsDir); err != nil {
		return err
	}
	var all errgroup.Group
	all.SetLimit(parallel)
	for seed := first; seed < first+seeds; seed++ {
		all.Go(func() error { return s.runSeed(seed) })
	}
	if err := all.Wait(); err != nil {
		return err
	}
	fmt.Printf("%d of %d seeds passed, with %d acknowledged writes and %d equal comparisons\n",
		seeds-uint64(len(s.failed)), seeds, s.writes, s.agreements)
	for _, e := range exceptions {
		fmt.Printf("exception %q (%s): arose in %d seeds, was needed in %d\n",
			e.name, e.page, s.met[e], s.needed[e])
	}
	if len(s.failed) > 0 {
		return errors.New("failed seeds: " + strings.Join(s.failed, ", "))
	}
	return nil
}

// runSites runs the steps of a seed and its incident, which may have a site of its own.
func (s *summary) runSites(dir string, seed uint64) ([]*site, []*failure) {
	incident := incidents[seed%uint64(len(incidents))]
	last := step{name: incident.name, run: incident.run}
	builtIn := newSite(dir, rand.New(rand.NewPCG(seed, 0)))
	builtIn.program, builtIn.isBuiltIn = s.program, true
	failures := builtIn.run(func() {
		builtIn.takeSteps(s.steps)
		if incident.versions == nil {
			builtIn.take(last)
		} else if builtIn.oneIn(10) {
			builtIn.take(step{name: "lose a majority", run: (*site).loseMajority})
		}
	})
	if incident.versions == nil || len(failures) > 0 {
		return []*site{builtIn}, failures
	}

	own := newSite(filepath.Join(dir, "service"), rand.New(rand.NewPCG(seed, 1)))
	own.versionsDir = s.versionsDir
	own.program = own.programOf(incident.versions[own.random.IntN(len(incident.versions))])
	return []*site{builtIn, own}, own.run(func() { own.take(last) })
}

// runSeed runs a seed and prints its result. It returns an error only if it cannot do that.
func (s *summary) runSeed(seed uint64) error {
	dir, err := os.MkdirTemp("", fmt.Sprintf("maelraft-mistakes-%d-", seed))
	if err != nil {
		return err
	}
	sites, failures := s.runSites(dir, seed)

	s.mu.Lock()
	defer s.mu.Unlock()
	var parts []string
	var journal string
	for _, site := range sites {
		s.count(site)
		parts = append(parts, strings.Join(site.steps, ", "))
		journal += site.journal.String()
	}
	steps := strings.Join(parts, "; ")
	if len(failures) == 0 {
		fmt.Printf("seed %d: ok: %s\n", seed, steps)
		if s.verbose {
			fmt.Print(journal)
		}
		return os.RemoveAll(dir)
	}
	fmt.Printf("seed %d: FAILED: %s\n%s", seed, steps, journal)
	var verdicts []string
	for _, f := range failures {
		verdicts = append(verdicts, f.verdict)
		fmt.Printf("  %s: %s\n", f.verdict, f.text)
	}
	s.failed = append(s.failed, fmt.Sprintf("%d (%s)", seed, strings.Join(verdicts, ", ")))
	fmt.Printf("  logs and data: %s\n", dir)
	fmt.Printf("  to repeat: go run ./scripts/mistakes -bin %s -steps %d -first %d -seeds 1\n",
		s.program, s.steps, seed)
	return os.WriteFile(filepath.Join(dir, "steps.txt"), []byte(journal), 0o644)
}

func (s *summary) count(site *site) {
	s.writes += site.ledger.acknowledgedCount()
	s.agreements += site.agreements.Load()
	for e := range site.met {
		s.met[e]++
	}
	for e := range site.needed {
		s.needed[e]++
	}
}
