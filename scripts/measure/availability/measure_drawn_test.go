package availability

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"testing"

	"maelraft/scripts/internal/pages"
)

const (
	drawnHeading = "## Random scenarios"
	// publishedSeeds are those of the page. No change of the node is tuned on them.
	publishedSeeds = "1001-1300"
	// The page and the terminal list this many of the worst scenarios for each total.
	worstOnPage, worstInTerminal = 1, 4
)

var (
	drawnSeeds = flag.String("drawn", "", "run the scenarios of the seeds `first-last`")
	save       = flag.String("save", "", "with -drawn: only write our node's tallies to this `file`")
	against    = flag.String("against", "", "with -drawn: compare with this `file`, not with the peer")
)

// TestMeasureDrawn rewrites the page only for the published seeds, beside the peer.
func TestMeasureDrawn(t *testing.T) {
	if *drawnSeeds == "" {
		t.Skip("make results-drawn runs the benchmark")
	}
	first, last := parseSeeds(t, *drawnSeeds)
	if *save != "" {
		writeTallies(t, *save, runDrawn(t, first, last, ourNode, true))
		return
	}
	enterRoot(t)
	provenance := pages.Provenance()
	var p pairs
	if *against != "" {
		p.other, p.otherName = readTallies(t, *against, first, last), "Before"
	} else {
		p.other, p.otherName = runDrawn(t, first, last, peerNode, false), "Peer"
		p.variants = []variant{
			{"Ours with `--client-timeout`", runDrawn(t, first, last, ourNodeWithClientTimeout, true)},
			{"Ours without relays", runDrawn(t, first, last, ourNodeWithoutRelays, true)},
		}
	}
	p.ours = runDrawn(t, first, last, ourNode, true)

	head := fmt.Sprintf("%s, with the seeds %d to %d.\n", provenance, first, last) +
		"Every history of maelraft was valid.\n\n" + p.totalsTable()
	const worst = "\nIn these scenarios, ours is furthest behind:\n\n"
	fmt.Print(worst, p.worstTable(worstInTerminal), "\n", head, "\n") // the totals stay on screen
	if *against == "" && *drawnSeeds == publishedSeeds {
		section := head + worst + p.worstTable(worstOnPage)
		if err := pages.Rewrite(page, drawnHeading, section); err != nil {
			t.Fatal(err)
		}
	}
}

// runDrawn runs each scenario once, as many at a time as -parallel allows.
func runDrawn(t *testing.T, first, last uint64, node contestant, mustBeValid bool) []tally {
	all := make([]tally, last-first+1)
	passed := t.Run("drawn", func(t *testing.T) {
		for i := range all {
			seed := first + uint64(i)
			t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
				t.Parallel()
				s := draw(seed)
				o := simulate(t, s, seed, node)
				if o.invalid != nil && mustBeValid {
					t.Errorf("%v: %v", s, o.invalid)
				}
				all[i] = newTally(seed, s, o)
			})
		}
	})
	if !passed {
		t.FailNow()
	}
	return all
}

func writeTallies(t *testing.T, path string, all []tally) {
	text, err := json.MarshalIndent(all, "", "\t")
	if err == nil {
		err = os.WriteFile(path, text, 0o644)
	}
	if err != nil {
		t.Fatal("-save:", err)
	}
}

// readTallies returns the tallies of a file, which must have exactly the scenarios of the seeds.
func readTallies(t *testing.T, path string, first, last uint64) (all []tally) {
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		t.Fatal("-against:", err)
	}
	if want := last - first + 1; uint64(len(all)) != want {
		t.Fatalf("-against: %s has %d scenarios, want %d", path, len(all), want)
	}
	for i, saved := range all {
		if seed := first + uint64(i); saved.Seed != seed || saved.Scenario != draw(seed).String() {
			t.Fatalf("-against: %s lacks the scenario of seed %d", path, seed)
		}
	}
	return all
}
