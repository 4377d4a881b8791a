package inprocess_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/short"
	"maelraft/internal/testseed"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/inprocess"
	"maelraft/maelstrom/workbench/internal/options"
	"maelraft/maelstrom/workbench/internal/series"
	"maelraft/maelstrom/workbench/report"
)

var killSeeds = flag.Uint64("kill-seeds", 4, "how many seeds the tests of final reads run")

// Without a directory, our node loses its data in each kill. It then stays out, and so does a
// cluster of which a majority was killed.
func TestOwnNodeIsNeverInvalidUnderRandomKills(t *testing.T) {
	for i := range max(short.Runs(*killSeeds), 1) {
		seed := testseed.Get(t) + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			o := options.Default()
			o.Bin, o.Store, o.Seed = os.Args[0], t.TempDir(), seed
			o.Nemesis, o.Rate, o.NodeCount = "kill", 20, oneOf(newDraws(seed), 3, 5)
			if seed%2 == 1 {
				o.DataFlag = "--data-dir"
			}
			synctest.Test(t, func(t *testing.T) {
				var text strings.Builder
				ctx := inprocess.With(t.Context(), inprocess.Machine{Nodes: launchOwnNode(o)})
				r, err := series.Test(ctx, options.Request{Flags: o}, &text)
				t.Logf("--data-flag=%s: %s", o.DataFlag, r.Verdict)
				if err != nil || r.Verdict == checker.Invalid {
					t.Errorf("%v\n%s", err, &text)
				}
			})
		})
	}
}

func TestOwnNodeIsNeverInvalidAfterWipes(t *testing.T) {
	for i := range max(short.Runs(*killSeeds), 1) {
		seed := testseed.Get(t) + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			d := newDraws(seed)
			d.nodes, d.seconds = oneOf(d, 2, 3, 3, 4, 5), 3
			plan := d.planOf(func() string {
				return oneOf(d, "wipe ", "wipe ", "kill ") + oneOf(d, "n0", "n1", "leader", "n0 n1")
			})
			r, text := playPlan(t, plan, fmt.Sprintf("%s --seed %d", d.flags(), seed))
			blamesFinals := func(c report.Cause) bool {
				return c.Subject.Name == "final-operations" && c.Strict == checker.Invalid
			}
			if slices.ContainsFunc(r.Causes, blamesFinals) {
				t.Errorf("the plan:\n%s\n%s", plan, text)
			}
		})
	}
}
