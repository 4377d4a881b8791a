package registers

import (
	"go/build"
	"slices"
	"testing"
)

// A search that reads a clock takes another path on a busy machine, and may reach another verdict.
func TestCheckReadsNoClock(t *testing.T) {
	t.Parallel()
	p, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, clock := range []string{"time", "context", "maelraft/internal/bench/cluster/clock"} {
		if slices.Contains(p.Imports, clock) {
			t.Errorf("the package imports %s", clock)
		}
	}
}

// Equal numbers of steps show that two checks took the same path.
func TestCheckAlwaysTakesTheSameSteps(t *testing.T) {
	t.Parallel()
	ops := bigHistory(3000, 500, 10, 0.05)
	steps := func() int64 {
		byKey, q := map[int][]*Access{}, plenty()
		for _, o := range ops {
			byKey[o.Key] = append(byKey[o.Key], o)
		}
		checkBoth(byKey, q)
		return checkSteps - q.left
	}
	if first, again := steps(), steps(); first == 0 || first != again {
		t.Errorf("%d steps, and then %d", first, again)
	}
}

func TestPartCountsAgainstItsQuota(t *testing.T) {
	t.Parallel()
	whole := &quota{left: 1000}
	part := whole.percent(50).upTo(800)
	if part.use(500); !part.isUsedUp() || whole.left != 500 {
		t.Errorf("the part has %d steps left, and the whole %d", part.left, whole.left)
	}
}
