package systemtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/options"
)

// drawPlan returns a plan of a load of 5 s that kills the only node at least once.
func drawPlan(r *rand.Rand) (plan string) {
	for i := range 1 + r.IntN(3) {
		fault := "kill"
		if i > 0 && r.IntN(2) == 0 {
			fault = "pause"
		}
		from := []float64{0, r.Float64(), 4.99 * r.Float64()}[r.IntN(3)]
		plan += fmt.Sprintf("%.3f %.3f %s all\n", from, from+float64(r.IntN(3))*r.Float64(), fault)
	}
	return plan
}

// stalling makes the nemesis sleep through a time after its first step.
func stalling(from, until time.Duration) func(*machine) {
	var begun time.Time
	sleep := func(ctx context.Context, d time.Duration) bool {
		if begun.IsZero() {
			begun = time.Now()
		}
		if end := time.Since(begun) + max(d, 0); from < end && end < until {
			d = until - time.Since(begun)
		}
		return clock.Sleep(ctx, d)
	}
	return func(m *machine) { m.Sleep = sleep }
}

func TestKillIsWithstoodOnlyByAStoreThatKeepsItsData(t *testing.T) {
	t.Parallel()
	workloads := []string{options.LinKV, "g-set", "g-counter", "broadcast", "kafka", "txn-list-append"}
	forSeeds(t, 600, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 0))
		workload, plan := workloads[seed%uint64(len(workloads))], drawPlan(r)
		startUp := seconds(float64(r.IntN(4)) * r.Float64())
		from := seconds(5 * r.Float64())
		until := from + seconds(float64(r.IntN(5))*r.Float64())
		o := Flags{NemesisPlan: writePlan(t, plan), NodeCount: 1, TimeLimit: 5, Rate: 20, Seed: seed}
		for forgets, wrong := range map[amnesia]checker.Verdict{
			forgetsEverything: checker.Valid, forgetsNothing: checker.Invalid,
		} {
			serving := (&lossyDisk{forgets: forgets}).serving(workload)
			node := func(n *sketch) {
				serving(n)
				for _, kind := range slices.Concat(stateRequests, []string{"write", "cas"}) {
					serve := n.on[kind]
					n.on[kind] = func(m letter) { n.fail(m, 11) }
					n.after(startUp, func() { n.on[kind] = serve })
				}
			}
			got, text := mistake{node: node, options: o}.run(t, workload, stalling(from, until))
			if got.Verdict == wrong || got.Verdict == "" {
				t.Errorf("a store that forgets %s starts in %v, with a stall from %v to %v:\n%s%s",
					forgets, startUp, from, until, plan, text)
			}
		}
	})
}
