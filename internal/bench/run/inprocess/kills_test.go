package inprocess_test

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/run/inprocess"
	"maelraft/internal/bench/series"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/internal/testkit/testseed"
)

var killSeeds = flag.Uint64("kill-seeds", 4, "how many seeds the tests of final reads run")

func TestOwnNodeIsValidUnderRandomKills(t *testing.T) {
	for i := range max(short.Runs(*killSeeds), 1) {
		seed := testseed.Get(t) + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			o := options.Default()
			o.Bin, o.Store, o.Seed = os.Args[0], memdir.New(t), seed
			o.Nemesis, o.Rate, o.NodeCount = "kill", 20, oneOf(newDraws(seed), 3, 5)
			o.DataFlag = "--data-dir"
			synctest.Test(t, func(t *testing.T) {
				var text strings.Builder
				ctx := inprocess.With(t.Context(), inprocess.Machine{Nodes: launchOwnNode(o)})
				r, err := series.Test(ctx, options.Request{Flags: o}, &text)
				if err != nil || r.Verdict != checker.Valid {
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
			if r.Verdict == checker.Invalid {
				t.Errorf("the plan:\n%s\n%s", plan, text)
			}
		})
	}
}

func TestShortKillBeforeALongTimeoutAdvisesALongerTest(t *testing.T) {
	t.Parallel()
	const flags = "-w echo --node-count 3 --seed 1 --time-limit "
	r, text := playPlan(t, "0s 0.3s kill all", flags+"2")
	if r.Verdict != checker.Unknown || !strings.Contains(text, "timeout of 5s to --time-limit") {
		t.Error(text)
	}
	if r, text = playPlan(t, "0s 0.3s kill all", flags+"7"); r.Verdict != checker.Valid {
		t.Error(text)
	}
}
