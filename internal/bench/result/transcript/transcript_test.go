package transcript

import (
	"slices"
	"strings"
	"testing"
)

var add = Transcript{
	"1.000 s  c1 -> n0  add", Own + "first", Own + "second", Own + "third", Own + "last",
	Own + "n0 -> c1  add_ok", Unsure + "later",
}

func TestExcerptKeepsTheEnds(t *testing.T) {
	want := Transcript{add[0], add[1], Own + "(3 more lines)", add[4], add[5]}
	for _, got := range []Transcript{add.Excerpt(5), add.Excerpt(6).Excerpt(5)} {
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestExcerptKeepsThatThereWasNoReply(t *testing.T) {
	silent := slices.Clone(add)
	silent[2], silent[5] = Own+NoReply("n0"), Own+"another"
	if got := silent.Excerpt(MinLines); !slices.Contains(got, silent[2]) {
		t.Errorf("got %q", got)
	}
}

func TestSplitLeavesOtherLines(t *testing.T) {
	story := []string{"0.500 s  n1 -> n0  gossip", "Traceback:", "  | ValueError"}
	others, all := Split(slices.Concat(story[:1], Join([]Transcript{add}), story[1:]))
	if !slices.Equal(others, story) || len(all) != 1 || !slices.Equal(all[0], add) {
		t.Errorf("got %q and %q", others, all)
	}
}

func FuzzSplit(f *testing.F) {
	f.Add(strings.Join(add, "\n"), 4)
	f.Fuzz(func(t *testing.T, text string, n int) {
		_, all := Split(strings.Split(text, "\n"))
		for _, one := range all {
			if got := one.Excerpt(n); len(got) > max(n, MinLines) || got[0] != one[0] {
				t.Errorf("%d lines of %q are %q", n, one, got)
			}
		}
	})
}
