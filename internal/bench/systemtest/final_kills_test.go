package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testseed"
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
	readOnly := func(n *sketch) { n.on["write"] = func(m letter) { n.fail(m, 11) } }
	garblesWrites := func(n *sketch) {
		serve := n.on["write"]
		n.on["write"] = func(m letter) { n.on["write"] = serve; n.answer(m, "read_ok", nil) }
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
		{"read-only after a wipe of most", "1s 1.1s wipe n0 n1", readOnly, stored, unknown, 3},
		{"read-only after a wipe of one", "1s end wipe n0", readOnly, stored, invalid, 3},
		{"malformed final write", "1s end kill n0", garblesWrites, stored, invalid, 3},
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
			o := Flags{NemesisPlan: writePlan(t, c.plan), Rate: 30, Concurrency: "12"}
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

// seedsOf returns how many seeds a test draws: all with -all-seeds, and otherwise a few.
func seedsOf(all uint64) uint64 {
	if benchtest.Seeds(all) == all {
		return all
	}
	return short.Runs[uint64](4)
}

// forSeeds runs a test with a few seeds, or with all of them with -all-seeds.
func forSeeds(t *testing.T, all uint64, test func(t *testing.T, seed uint64)) {
	for i := range seedsOf(all) {
		seed := testseed.Get(t) + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			test(t, seed)
		})
	}
}

// The followers of plainRaft refuse every request.
func TestCorrectRaftIsNeverInvalidUnderKills(t *testing.T) {
	short.Skip(t, "each seed runs a Raft for 20 virtual seconds")
	t.Parallel()
	forSeeds(t, 200, func(t *testing.T, seed uint64) {
		o := withKills(3+2*int(seed%2), seed).With(Flags{DataFlag: "--data-dir"})
		r, _ := mistake{options: o}.run(t, options.LinKV)
		if r.Verdict == checker.Invalid {
			t.Errorf("the test is %s: %q", r.Verdict, r.Reasons)
		}
	})
}

func TestKillOfAllFollowsRandomKills(t *testing.T) {
	short.Skip(t, "each seed runs three tests")
	t.Parallel()
	const line = "end      end      kill       all"
	test := func(o Flags) (r Result, plan string) {
		d := &lossyDisk{forgets: forgetsEverything}
		r, _ = mistake{node: d.serving(options.LinKV), options: o}.run(t, options.LinKV)
		return r, readFile(t, r.Store, store.FaultsFile)
	}
	added := 0
	for seed := range uint64(4) {
		o := withKills(3, seed+1).With(Flags{TimeLimit: 4})
		r, plan := test(o)
		endsWithAllDown := strings.Contains(plan, "end      kill       n0 n1 n2")
		if strings.Contains(plan, line) == endsWithAllDown || r.Verdict != checker.Invalid {
			t.Errorf("seed %d is %s:\n%s", o.Seed, r.Verdict, plan)
		}
		if endsWithAllDown {
			continue
		}
		added++
		if _, typed := test(o.With(Flags{NemesisInterval: 2})); strings.Contains(typed, line) {
			t.Errorf("seed %d with an interval:\n%s", o.Seed, typed)
		}
		o.Nemesis, o.NemesisPlan = "", writePlan(t, plan)
		if again, _ := test(o); again.Verdict != checker.Invalid {
			t.Errorf("the plan of seed %d is %s:\n%s", o.Seed, again.Verdict, plan)
		}
	}
	if added == 0 {
		t.Error("each seed has killed all nodes")
	}
}

// The first leader takes 4 s, as in Maelstrom's tutorial, and a kill may come before that.
func TestSlowElectionIsJudgedByWhatItKeeps(t *testing.T) {
	t.Parallel()
	forSeeds(t, 200, func(t *testing.T, seed uint64) {
		o := withKills(1, seed).With(Flags{TimeLimit: []float64{2, 8, 20}[seed%3]})
		for _, isCorrect := range []bool{true, false} {
			d, wrong := &lossyDisk{forgets: forgetsEverything}, checker.Valid
			if isCorrect {
				d, wrong = &lossyDisk{forgets: forgetsNothing}, checker.Invalid
			}
			node := func(n *sketch) {
				d.serving(options.LinKV)(n)
				refusingFor(4*time.Second, 11)(n)
			}
			r, text := mistake{node: node, options: o}.run(t, options.LinKV)
			if r.Verdict == wrong {
				t.Errorf("correct: %v:\n%s", isCorrect, text)
			}
		}
	})
}

// The only random kill of this seed comes before the first election.
func TestKillBeforeTheFirstWriteDoesNotReplaceTheLast(t *testing.T) {
	t.Parallel()
	serving := (&lossyDisk{forgets: forgetsEverything}).serving(options.LinKV)
	node := func(n *sketch) {
		serving(n)
		refusingFor(4*time.Second, 11)(n)
	}
	r, text := mistake{node: node, options: withKills(1, 17)}.run(t, options.LinKV)
	if r.Verdict != checker.Invalid || r.Faults.Effective["kill"] != 2 {
		t.Error(text)
	}
}

func TestRestartedNodeMustAnswerInWorkloadsWithoutState(t *testing.T) {
	t.Parallel()
	for workload, request := range map[string]string{"echo": "echo", "unique-ids": "generate"} {
		for refuses, want := range map[bool]checker.Verdict{
			false: checker.Valid, true: checker.Invalid,
		} {
			next := 0
			node := func(n *sketch) {
				n.on["echo"] = func(m letter) { n.ok(m, fields{"echo": m.body.Get("echo").Str}) }
				n.on["generate"] = func(m letter) { next++; n.ok(m, fields{"id": next}) }
				if refuses && n.disk["has run"] != nil {
					n.on[request] = func(m letter) { n.fail(m, 11) }
				}
				n.disk["has run"] = true
			}
			o := Flags{NemesisPlan: writePlan(t, "1s end kill all"), NodeCount: 1}
			if r, _ := (mistake{node: node, options: o}).run(t, workload); r.Verdict != want {
				t.Errorf("%s, refuses %v: %s, %q", workload, refuses, r.Verdict, r.Reasons)
			}
		}
	}
}

// A pass names what it has not seen, and so does the check of its directory.
func TestPassNamesTheNodesThatServedNoFinalRead(t *testing.T) {
	t.Parallel()
	for plan, want := range map[string]string{
		"1s 1.1s kill n1": "the data of n1, which refused", "1s end kill n1": "a restart of n1",
	} {
		o := Flags{NemesisPlan: writePlan(t, plan)}
		m := mistake{node: restartable(refusingFor(time.Hour, 11)), options: o}
		r, text := m.run(t, options.LinKV)
		_, checked := mustCheck(t, bench.CheckOptions{}, r.Store)
		for _, output := range []string{text, checked, fmt.Sprint(summary.NotChecked(r.Result))} {
			if !strings.Contains(output, "Not checked: "+want) {
				t.Errorf("%s:\n%s", plan, output)
			}
		}
	}
}

func TestClusterMustServeAWriteAfterTheFaults(t *testing.T) {
	t.Parallel()
	const valid, invalid = checker.Valid, checker.Invalid
	for name, c := range map[string]struct {
		readOnly time.Duration // after a restart
		leader   string        // it is never read-only
		ignores  bool          // writes, instead of refusing them
		options  Flags
		want     checker.Verdict
	}{
		"refuses":       {readOnly: time.Hour, want: invalid},
		"ignores":       {readOnly: time.Hour, ignores: true, want: invalid},
		"slow election": {readOnly: 25 * time.Second, want: valid},
		"only a leader": {readOnly: time.Hour, leader: "n2", ignores: true, want: valid},
		"quirks":        {readOnly: time.Hour, options: Flags{MaelstromQuirks: true}, want: valid},
	} {
		for _, workload := range []string{
			options.LinKV, "txn-list-append", "g-set", "pn-counter", "broadcast", "kafka",
		} {
			serving := new(lossyDisk).serving(workload)
			node := func(n *sketch) {
				serving(n)
				isReadOnly := n.disk["has run"] != nil && n.id != c.leader
				n.disk["has run"] = true
				n.after(c.readOnly, func() { isReadOnly = false })
				for _, kind := range []string{"write", "txn", "add", "broadcast", "send"} {
					serve := n.on[kind]
					n.on[kind] = func(m letter) {
						if !isReadOnly || m.src[0] == 'n' || m.body.Get("txn.0.0").Str == "r" {
							serve(m)
						} else if !c.ignores {
							n.fail(m, 11)
						}
					}
				}
			}
			o := c.options.With(Flags{NemesisPlan: writePlan(t, "end end kill all"), Rate: 20})
			r, text := mistake{node: node, options: o}.run(t, workload)
			blamesWrite := strings.Contains(fmt.Sprint(r.Reasons), "no node served a write")
			stored := checkPath(t, r.Store).Verdict
			if r.Verdict != c.want || stored != c.want || blamesWrite != (c.want == invalid) {
				t.Errorf("%s, %s: stored as %s:\n%s", name, workload, stored, text)
			}
		}
	}
}
