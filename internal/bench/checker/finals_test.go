package checker

import (
	"testing"

	"maelraft/internal/bench/history"
)

func TestSilentNodeNeedsACompleteHistory(t *testing.T) {
	t.Parallel()
	for incomplete, want := range map[string]int{"": 1, "the file is cut off": 0} {
		h := &history.History{
			Nodes: []string{"n0"}, Incomplete: incomplete,
			Ops: []*history.Op{{Node: "n0", Phase: history.Final, Outcome: history.Fail}},
		}
		var r Reading
		if r.LastAnswers(h, h.Ops); r.Counts[SilentNode] != want {
			t.Errorf("incomplete %q: %v, want %d silent nodes", incomplete, r.Counts, want)
		}
	}
}
