// Package oracletest compares a checker with an oracle on drawn histories. An oracle is a search
// that follows the definition of a model, and shares no code with the checker. The package also
// has the generator that the tests of counters and sets share.
package oracletest

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/testkit/testseed"
)

var histories = flag.Int("oracle-histories", 0,
	"how many histories each oracle judges; 0 means the test's own number")

// Case is a drawn history with both judgments.
type Case struct {
	// Legal is the oracle's answer.
	Legal bool
	// Strict is the checker's answer.
	Strict checker.Reading
	// MayPass is set for an illegal history whose fault docs/bench/reference/findings.md lists as
	// invisible to the checker. The oracle decides that, not the checker.
	MayPass bool
	// Model names the consistency model, if the checker has several.
	Model string
	// History describes the case after a failure.
	History fmt.Stringer
}

// counts are the results of some cases.
type counts struct {
	legal, undecided         int // the latter are legal, but unknown
	illegal, excused, unseen int // of the illegal, those that may pass and those that do
}

func (n *counts) add(c Case) {
	if c.Legal {
		n.legal++
		if c.Strict.Verdict == checker.Unknown {
			n.undecided++
		}
		return
	}
	n.illegal++
	if c.MayPass {
		n.excused++
	}
	if c.Strict.Verdict != checker.Invalid {
		n.unseen++
	}
}

// row formats the counts for the tables in results/tester.md.
func (n *counts) row(name string) string {
	return fmt.Sprintf("| %s | %d | %d | %d | %d | %d | %d | %.2f |", name, n.legal+n.illegal,
		n.legal, n.undecided, n.illegal, n.excused, n.unseen,
		100*float64(n.unseen)/float64(max(n.illegal, 1)))
}

// Compare draws count cases. A legal history must not be invalid, and an illegal one must be
// invalid unless it may pass. At least a fifth of the histories must be legal, and a fifth illegal.
// Compare logs the counts as a row named NAME, and those of each model as a row "NAME: MODEL".
func Compare(t *testing.T, name string, count int, draw func(*rand.Rand) Case) {
	t.Helper()
	if *histories > 0 {
		count = *histories
	}
	seed := testseed.Get(t)
	var all counts
	byModel := map[string]counts{}
	for i := range count {
		c := draw(rand.New(rand.NewPCG(seed, uint64(i))))
		rejected := c.Strict.Verdict == checker.Invalid
		if c.Legal && rejected {
			t.Fatalf("history %d is legal, but has %v:\n%v", i, c.Strict.Counts, c.History)
		}
		if !c.Legal && !rejected && !c.MayPass {
			t.Fatalf("history %d is illegal, but %s:\n%v", i, c.Strict.Verdict, c.History)
		}
		all.add(c)
		if c.Model != "" {
			n := byModel[c.Model]
			n.add(c)
			byModel[c.Model] = n
		}
	}
	if 5*min(all.legal, all.illegal) < count {
		t.Fatalf("%d histories are legal and %d illegal; each needs a fifth",
			all.legal, all.illegal)
	}
	t.Log(all.row(name))
	for _, model := range slices.Sorted(maps.Keys(byModel)) {
		n := byModel[model]
		t.Log(n.row(name + ": " + model))
	}
}
