package availability

import (
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/scripts/internal/pages"
	"maelraft/scripts/measure/etcd-raft-node/peer"
)

const root, page, heading = "../../..", "results/node.md", "## Fixed scenarios"

var (
	enabled = flag.Bool("measure", false, "run the benchmark, and rewrite "+page)
	filter  = flag.String("rows", "", "run the scenarios that match this `regexp`, and only print")
	seeds   = flag.String("seeds", "201-264", "the `first-last` seed; tune the node on other ones")
)

func TestMain(m *testing.M) {
	peer.LogTo(io.Discard)
	m.Run()
}

func TestMeasure(t *testing.T) {
	if !*enabled {
		t.Skip("make results-availability runs the benchmark")
	}
	first, last := parseSeeds(t, *seeds)
	pattern, err := regexp.Compile(*filter)
	if err != nil {
		t.Fatal("-rows:", err)
	}
	enterRoot(t)
	provenance := pages.Provenance()
	var results []result
	for _, s := range scenarios {
		if pattern.MatchString(s.String()) {
			fmt.Println("measuring", s)
			results = append(results, measure(t, s, first, last))
		}
	}
	if len(results) == 0 {
		t.Fatalf("-rows %q matches no scenario; %s has their names", *filter, page)
	}
	section := fmt.Sprintf("%s, with the seeds %d to %d.\n%s",
		provenance, first, last, tables(results))
	fmt.Print("\n", section, "\n")
	if *filter == "" {
		if err := pages.Rewrite(page, heading, section); err != nil {
			t.Fatal(err)
		}
	}
}

func parseSeeds(t *testing.T, text string) (first, last uint64) {
	if _, err := fmt.Sscanf(text+"\n", "%d-%d\n", &first, &last); err != nil || first > last {
		t.Fatalf("the seeds must be a range such as 1-8, got %q", text)
	}
	return first, last
}

// enterRoot enters the repository's root, in which package pages works. t.Chdir would forbid
// parallel subtests.
func enterRoot(t *testing.T) {
	if err := os.Chdir(root); err != nil {
		t.Fatal(err)
	}
}

// measure runs a scenario with both nodes and each seed, as many tests at a time as -parallel
// allows.
func measure(t *testing.T, s scenario, first, last uint64) result {
	count := last - first + 1
	r := result{s, make([]outcome, count), make([]outcome, count)}
	passed := t.Run(s.String(), func(t *testing.T) {
		for i := range count {
			seed := first + i
			t.Run(fmt.Sprint("maelraft, seed ", seed), func(t *testing.T) {
				t.Parallel()
				if r.ours[i] = simulate(t, s, seed, ourNode); r.ours[i].invalid != nil {
					t.Error(r.ours[i].invalid)
				}
			})
			t.Run(fmt.Sprint("peer, seed ", seed), func(t *testing.T) {
				t.Parallel()
				r.peer[i] = simulate(t, s, seed, peerNode)
			})
		}
	})
	if !passed {
		t.FailNow()
	}
	return r
}

// simulate runs one test in virtual time. With -artifacts, go test keeps the nodes' logs.
func simulate(t *testing.T, s scenario, seed uint64, node contestant) (o outcome) {
	one := &test{scenario: s.withDefaults(), seed: seed, dir: t.ArtifactDir()}
	synctest.Test(t, func(t *testing.T) {
		var err error
		if o, err = one.run(t.Context(), node); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute) // the clock stops on return, and some goroutines need it to end
	})
	return o
}
