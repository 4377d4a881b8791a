package systemtest

import (
	"os"
	"path/filepath"
	"testing"

	"maelraft/maelstrom/workbench/checker"
)

// refusing is a node that refuses all requests of lin-kv.
func refusing(n *sketch) {
	for _, kind := range []string{"read", "write", "cas"} {
		n.on[kind] = func(m letter) { n.fail(m, 11) }
	}
}

func TestFaultsExcuseOnlyThatNothingSucceeded(t *testing.T) {
	t.Parallel()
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
				file := filepath.Join(t.TempDir(), "plan.txt")
				if err := os.WriteFile(file, []byte(c.plan), 0o644); err != nil {
					t.Fatal(err)
				}
				flags += " --nemesis-plan " + file
			}
			typed := typeTest(t, flags, launchSketch(c.node))
			if got := typed.stages.Verdict(); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
