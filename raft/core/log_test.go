package core

import (
	"slices"
	"testing"
)

// compactions appends and discards 100 entries of each size in turn. It returns how often the log
// was copied, and the most bytes of discarded entries that it has kept.
func compactions(t *testing.T, sizes []int) (copies, kept int) {
	l, unfreed := newLog(0, 0), 0
	for _, size := range sizes {
		command := make([]byte, size)
		for range 100 {
			l.append([]Entry{{Index: l.Last() + 1, Term: 1, Command: command}})
		}
		base := l.Base
		before := l.Slice(base, l.Last())
		unfreed += l.Bytes(base, l.Last()-10)
		l.Compact(l.Last() - 10)
		if &before[len(before)-1] != &l.entries[len(l.entries)-1] {
			copies, unfreed = copies+1, 0
		}
		kept = max(kept, unfreed)
		isEmpty := func(e Entry) bool { return e.Index == 0 }
		if before[0].Index != base+1 || slices.ContainsFunc(before, isEmpty) {
			t.Fatal("Compact has changed a slice that the log had returned")
		}
		if got, want := l.Bytes(l.Base, l.Last()), 10*(size+entryOverhead); got != want {
			t.Fatalf("the remaining entries have %d bytes, want %d", got, want)
		}
	}
	return copies, kept
}

func TestCompactSeldomCopiesSmallEntries(t *testing.T) {
	if copies, _ := compactions(t, slices.Repeat([]int{64}, 40)); copies < 8 || copies > 11 {
		t.Errorf("%d of 40 compactions have copied the log, want about every fourth", copies)
	}
}

// After small entries the log has room for several compactions, so only the bound forces a copy.
func TestCompactFreesLargeEntries(t *testing.T) {
	for _, size := range []int{15 << 10, 30 << 10, 1 << 20} {
		large := slices.Repeat([]int{size}, 10)
		for _, sizes := range [][]int{large, append([]int{64}, large...)} {
			if _, kept := compactions(t, sizes); kept > maxUnfreed {
				t.Errorf("with commands of %v bytes, %d discarded bytes stay", sizes, kept)
			}
		}
	}
}
