package systemtest

import (
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
)

func TestFaultsExcuseOnlyThatNothingSucceeded(t *testing.T) {
	t.Parallel()
	refusing := refusingFor(time.Hour, 11)
	inventing := func(n *sketch) {
		refusing(n)
		n.on["read"] = func(m letter) { n.ok(m, fields{"value": 7}) }
	}
	const apart = "0s end partition n0 | n1"
	const frequentCuts = "--nemesis one-way --nemesis-interval 0.1"
	for name, c := range map[string]struct {
		flags, plan string
		node        func(*sketch)
		want        checker.Verdict
	}{
		"no majority":       {"", apart, refusing, checker.Unknown},
		"a severe loss":     {"", "0s end loss 90%", refusing, checker.Unknown},
		"drawn faults":      {frequentCuts, "", refusing, checker.Unknown},
		"a wrong reply":     {"", apart, inventing, checker.Invalid},
		"a later majority":  {"", "0s 1s partition n0 | n1", refusing, checker.Invalid},
		"no fault":          {"", "", refusing, checker.Invalid},
		"Maelstrom's rules": {"--maelstrom-quirks", apart, refusing, checker.Invalid},
		"availability":      {"--availability total", apart, refusing, checker.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			flags := "--node-count 2 --rate 30 --time-limit 2 --seed 1 " + c.flags
			if c.plan != "" {
				flags += " --nemesis-plan " + writePlan(t, c.plan)
			}
			typed := typeTest(t, flags, launchSketch(c.node))
			if got := typed.stages.Verdict(); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

// The first leader of Maelstrom's tutorial takes up to 4 s.
func TestLoadBeforeTheFirstElectionIsNotInvalid(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		election time.Duration
		options  Flags
		want     checker.Verdict
	}{
		{4 * time.Second, Flags{TimeLimit: 2}, checker.Unknown},
		{4 * time.Second, Flags{TimeLimit: 2, Nemesis: "partition"}, checker.Unknown},
		{4 * time.Second, Flags{TimeLimit: 2, MaelstromQuirks: true}, checker.Invalid},
		{8 * time.Second, Flags{TimeLimit: 2}, checker.Invalid},
		{8 * time.Second, Flags{TimeLimit: 7}, checker.Invalid},
	} {
		serving := (&lossyDisk{forgets: forgetsNothing}).serving(options.LinKV)
		node := func(n *sketch) {
			serving(n)
			refusingFor(c.election, 11)(n)
		}
		r, text := mistake{node: node, options: c.options}.run(t, options.LinKV)
		if r.Verdict != c.want {
			t.Errorf("with an election of %v, want %s:\n%s", c.election, c.want, text)
		}
	}
}
