package systemtest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"maelraft/internal/testseed"
	"maelraft/maelstrom/workbench/benchtest"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/judge"
	"maelraft/maelstrom/workbench/internal/options"
)

// This file tests the final reads that a kill adds to a test of lin-kv.

var registerRequests = []string{"read", "write", "cas"}

// restartable returns a node that keeps its registers on the disk of n0. After a restart, it
// calls restarted.
func restartable(restarted func(*sketch)) func(*sketch) {
	serving := (&lossyDisk{forgets: forgetsNothing}).serving(options.LinKV)
	return func(n *sketch) {
		serving(n)
		if n.disk["has run"] != nil {
			restarted(n)
		}
		n.disk["has run"] = true
	}
}

// refusingFor makes a node reply with an error for some time.
func refusingFor(span time.Duration, code int) func(*sketch) {
	return func(n *sketch) {
		for _, kind := range registerRequests {
			serve := n.on[kind]
			n.on[kind] = func(m letter) { n.fail(m, code) }
			n.after(span, func() { n.on[kind] = serve })
		}
	}
}

func TestKillIsFollowedByFinalReads(t *testing.T) {
	t.Parallel()
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	recovers, refuses := func(*sketch) {}, refusingFor(time.Hour, 11)
	exits := func(n *sketch) { n.status = 1 }
	forgetsLate := func(n *sketch) {
		n.on["read"] = func(m letter) { n.fail(m, 20) }
		refusingFor(3*time.Second, 11)(n)
	}
	stored, quirks := Flags{DataFlag: "--data-dir"}, Flags{MaelstromQuirks: true}
	for _, c := range []struct {
		name, plan string
		restarted  func(*sketch)
		options    Flags
		want       checker.Verdict
		serving    int // the nodes that serve all final reads, or -1 if there are no such reads
	}{
		{"recovers", "1s end kill all", recovers, stored, valid, 3},
		{"slow election", "1s end kill all", refusingFor(20*time.Second, 11), stored, valid, 3},
		{"all refuse", "1s 1.1s kill all", refuses, stored, invalid, 0},
		{"all refuse without directories", "1s 1.1s kill all", refuses, Flags{}, invalid, 0},
		{"majority is wiped", "1s 1.1s wipe n0 n1", refuses, stored, unknown, 0},
		{"minority is wiped", "1s 1.1s wipe n0", refuses, stored, invalid, 0},
		{"follower refuses", "1s 1.1s kill n1", refuses, stored, valid, 2},
		{"follower fails", "1s 1.1s kill n1", refusingFor(time.Hour, 13), stored, invalid, 2},
		{"follower refuses, then forgets", "1s end kill n1", forgetsLate, stored, invalid, 3},
		{"stays down", "1s end kill n1", exits, Flags{}, valid, 2},
		{"stays down from the limit", "1s 2s kill n1", exits, Flags{}, valid, 2},
		{"has a directory", "1s end kill n1", recovers, stored, valid, 3},
		{"majority is down", "1s end kill n1 n2", recovers, Flags{}, valid, 3},
		{"the only copy stays down", "1s end kill n0", recovers, Flags{}, invalid, 0},
		{"quirks", "1s 1.1s kill all", refuses, quirks, valid, -1},
		{"no kill", "1s 1.1s pause n1", recovers, Flags{}, valid, -1},
		{"flag", "1s 1.1s pause n1", recovers, Flags{FinalReads: true}, valid, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			o := Flags{NemesisPlan: planOf(t, c.plan), Rate: 100, Concurrency: "30"}
			m := mistake{node: restartable(c.restarted), options: o.With(c.options)}
			r, _ := m.run(t, options.LinKV)
			if r.Verdict != c.want || (r.Finals == nil) != (c.serving < 0) {
				t.Fatalf("the test is %s, with %+v: %q", r.Verdict, r.Finals, r.Reasons)
			}
			if f := r.Finals; f != nil {
				keys := (f.Asked + f.Refused) / (3 - len(f.Down))
				if keys == 0 || f.Served != c.serving*keys {
					t.Errorf("want %d nodes to serve: %+v", c.serving, f)
				}
			}
		})
	}
}

func TestScenarioIsFollowedByFinalReadsIfItKills(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{"restart-all": true, "minority-commit": false} {
		m := mistake{options: Flags{Scenario: name, DataFlag: "--data-dir", TimeLimit: 55}}
		r, _ := m.run(t, options.LinKV)
		if r.Verdict != checker.Valid || (r.Finals != nil) != want {
			t.Errorf("%s is %s, with %+v: %q", name, r.Verdict, r.Finals, r.Reasons)
		}
	}
}

// withKills returns the flags of a test with random kills, the default times, and a cheap rate.
func withKills(nodes int, seed uint64) Flags {
	return Flags{
		Nemesis: "kill", NodeCount: nodes, Seed: seed, Rate: 20,
		TimeLimit: options.Default().TimeLimit,
	}
}

// forSeeds runs a test with a few seeds, or with all of them with -all-seeds.
func forSeeds(t *testing.T, all uint64, test func(t *testing.T, seed uint64)) {
	seeds := benchtest.Seeds(all)
	if seeds < all && testing.Short() {
		seeds = 2
	}
	for i := range seeds {
		seed := testseed.Get(t) + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			test(t, seed)
		})
	}
}

func TestStoreThatLosesItsDataNeverPasses(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			t.Parallel()
			forSeeds(t, 100, func(t *testing.T, seed uint64) {
				var e *judge.Evidence
				d := &lossyDisk{forgets: forgetsEverything}
				m := mistake{node: d.serving(options.LinKV), options: withKills(nodes, seed)}
				r, _ := m.run(t, options.LinKV, keeping(&e))
				kills := e.History.Kills("n0")
				isDestroyed := func(op *history.Op) bool {
					isStored := op.Entry().F == "write" && op.Outcome == history.OK
					return isStored && op.Returned.Index < kills[len(kills)-1].Index
				}
				// Among several nodes, the kills may have spared n0.
				hasLost := len(kills) > 0 && slices.ContainsFunc(e.History.Ops, isDestroyed)
				if (nodes == 1 || hasLost) && r.Verdict != checker.Invalid {
					t.Errorf("the test is %s: %q", r.Verdict, r.Reasons)
				}
			})
		})
	}
}

// The followers of plainRaft refuse every request.
func TestCorrectRaftIsNeverInvalidUnderKills(t *testing.T) {
	t.Parallel()
	forSeeds(t, 200, func(t *testing.T, seed uint64) {
		o := withKills(3+2*int(seed%2), seed).With(Flags{DataFlag: "--data-dir"})
		r, _ := mistake{options: o}.run(t, options.LinKV)
		if r.Verdict == checker.Invalid {
			t.Errorf("the test is %s: %q", r.Verdict, r.Reasons)
		}
	})
}
