package evidence

import (
	"encoding/json"
	"slices"
	"testing"
	"time"
)

var add = Transcript(slices.Concat(
	Lines{{Kind: Request, At: time.Second, Text: "c1 -> n0  add"}},
	OfKind(Call, "first", "second", "third", "last"), OfKind(Reply, "n0 -> c1  add_ok"),
	OfKind(UnsureCall, "later")))

func TestExcerptKeepsTheEnds(t *testing.T) {
	want := Transcript{add[0], add[1], {Kind: OmittedCalls, Count: 3}, add[4], add[5]}
	for _, got := range []Transcript{add.Excerpt(5), add.Excerpt(6).Excerpt(5)} {
		if !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	if got := add.Excerpt(0); len(got) != MinLines || got[2] != add[5] {
		t.Errorf("got %v", got)
	}
}

func TestSplitGoesByKindsAndNotByTexts(t *testing.T) {
	story := Remarks("0.500 s  n1 -> n0  gossip", "  | ValueError")
	others, all := slices.Concat(Join([]Transcript{add}), story).Split()
	if !slices.Equal(others, story) || len(all) != 1 || !slices.Equal(all[0], add) {
		t.Errorf("got %v and %v", others, all)
	}
}

func TestLinesAreStoredAsStrings(t *testing.T) {
	const want = `["1.000 s  c1 -\u003e n0  add","  | first"]`
	text, _ := json.Marshal(add[:2])
	var stored Lines
	if err := json.Unmarshal(text, &stored); err != nil || string(text) != want {
		t.Fatalf("got %s, %v", text, err)
	}
	if !slices.Equal(stored.Strings(), Lines(add[:2]).Strings()) {
		t.Errorf("got %v", stored)
	}
}
