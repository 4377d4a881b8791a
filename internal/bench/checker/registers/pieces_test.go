package registers

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// damagedHistory returns a short history of a correct register in which up to two results have been
// changed.
func damagedHistory(draws *rand.Rand) []*Access {
	g := registerRun{rand: draws, perKey: perKey, unknown: 0.15 * float64(draws.IntN(3))}
	g.play(5+draws.IntN(40), 1+draws.IntN(5))
	for range draws.IntN(3) {
		switch o := g.done[draws.IntN(len(g.done))]; {
		case o.Op.Outcome == history.Fail:
			o.Op.Code = history.NotFound + history.Precondition - o.Op.Code
		case o.Op.Outcome == history.OK:
			o.To = strconv.Itoa(draws.IntN(5))
		}
	}
	return g.done
}

// Pieces of any size give the verdict of the plain search, a direct proof never contradicts it, and
// each example is a violation by itself.
func TestPiecesAndProofsAgainstPlainSearch(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	for seed := range uint64(600) {
		draws := rand.New(rand.NewPCG(seed, 0))
		ops := damagedHistory(draws)
		for _, rd := range []reading{official, strict, lenient} {
			valid := plainSearch(ops, rd).reached != nil
			seen[fmt.Sprint("valid: ", valid)]++
			if v := findImpossibleValue(ops, rd); v != nil {
				if seen["proved"]++; valid {
					t.Fatalf("seed %d, %s: linearizable, but %s", seed, rd, v.reason)
				}
			}
			found := searchPieces(ops, rd, 1+draws.IntN(8), plenty())
			if found.gaveUp != nil || valid != (found.violation == nil) {
				t.Fatalf("seed %d, %s: %s, but the plain search says %v",
					seed, rd, found.verdict(), valid)
			}
			if v := found.violation; v != nil {
				w := v.shrink(ops, plenty())
				if w.problem(ops, rd).solve(plenty()).culprit != v.culprit {
					t.Fatalf("seed %d, %s: the example %+v does not show the violation",
						seed, rd, w)
				}
			}
		}
	}
	for _, kind := range []string{"valid: true", "valid: false", "proved"} {
		if seen[kind] < 100 {
			t.Errorf("too few histories of one kind: %v", seen)
		}
	}
}

// A result can depend on a choice that was made many checkpoints earlier.
func TestSearchReturnsFromDeadEnd(t *testing.T) {
	t.Parallel()
	for _, last := range []string{"1", "2"} {
		ops := script(t, "A write 1;B write 2;A ok;B ok"+
			strings.Repeat(";A cas [3,4];A 22", 8*maxCheckpoints)+";A read;A ok "+last)
		if got := searchPieces(ops, strict, 4, plenty()).verdict(); got != checker.Valid {
			t.Errorf("a read of %s is %s", last, got)
		}
	}
}

// stepsOf returns how many steps a search takes.
func stepsOf(search func(*quota)) int64 {
	q := plenty()
	search(q)
	return checkSteps - q.left
}

// A violation is proven without a second search of the history before it, for which a hard key has
// no steps.
func TestViolationTakesNoSecondSearch(t *testing.T) {
	t.Parallel()
	first := script(t, flipFlop)
	late := script(t, strings.Repeat("A write 0;A ok;", 100*pieceOps)+flipFlop)
	for steps, ops := range map[int64][]*Access{
		stepsOf(func(q *quota) { everything.problem(first, strict).solve(q) }):            first,
		stepsOf(func(q *quota) { searchPieces(late[:len(late)-1], strict, pieceOps, q) }): late,
	} {
		got := searchPieces(ops, strict, pieceOps, &quota{left: steps * 3 / 2})
		if got.verdict() != checker.Invalid {
			t.Errorf("%d operations: %+v", len(ops), got)
		}
	}
}

// A write of unknown outcome takes effect at most once, however many pieces follow.
func TestCheckpointDropsSpentWrites(t *testing.T) {
	t.Parallel()
	use := ";A read;A ok 1" + strings.Repeat(";A write 0;A ok", 20)
	ops := script(t, "U write 1;U info"+use+use)
	if got := searchPieces(ops, strict, 4, plenty()).verdict(); got != checker.Invalid {
		t.Errorf("the verdict is %s", got)
	}
}

// The clients overlap throughout, and some outcomes are unknown. A search of the whole history
// would allocate n/8 bytes for each of the n operations.
func TestLongKeyTakesLinearMemory(t *testing.T) {
	allocated := func(n int) uint64 {
		ops := bigHistory(n, n, 6, 0.002)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if got := checkKey(ops, strict, plenty()); got.verdict() != checker.Valid {
			t.Fatalf("%d operations: %+v", n, got)
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	if short, long := allocated(5000), allocated(40_000); long > 16*short {
		t.Errorf("8 times the operations allocate %d bytes instead of %d", long, short)
	}
}

// Chains of unknown writes must not be tried in every order.
func TestManyDistinctUnknownWrites(t *testing.T) {
	t.Parallel()
	text := "A write 0;A ok"
	for i := range 40 {
		text += fmt.Sprintf(";U%d write %d;U%d info", i, i+1, i)
	}
	if got := plainSearch(script(t, text+";A read;A ok 7"), strict); got.reached == nil {
		t.Errorf("%+v", got)
	}
}

// On this key, the search from one checkpoint neither succeeds nor ends within its limit, but
// the search from an earlier one succeeds.
func TestSearchLeavesSlowDeadEnd(t *testing.T) {
	t.Parallel()
	g := registerRun{rand: rand.New(rand.NewPCG(4, 2)), perKey: perKey, unknown: 0.1}
	g.play(perKey, 30)
	got := searchPieces(g.done, strict, 8, &quota{left: second / 4})
	if got.verdict() != checker.Valid {
		t.Errorf("%+v", got)
	}
}

// One piece of this history needs many states, but few unknown operations.
func TestHardPieceIsSearchedFrugally(t *testing.T) {
	t.Parallel()
	g := registerRun{rand: rand.New(rand.NewPCG(2, 2)), perKey: perKey, unknown: 0.05}
	g.play(perKey, 10)
	got := searchPieces(g.done, strict, 128, &quota{left: second / 2})
	if got.verdict() != checker.Valid {
		t.Errorf("%+v", got)
	}
}
