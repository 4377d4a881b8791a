package history

import (
	"slices"
	"testing"
)

func TestEndOfAPlannedFaultLeavesTheOthers(t *testing.T) {
	t.Parallel()
	h := &History{}
	for i, n := range [][2]string{
		{"start-partition", `{"grudge":{"n0":["n1"]},"line":1}`},
		{"start-partition", `{"grudge":{"n0":["n2"]},"line":2}`},
		{"stop-partition", `{"line":2}`},
		{"stop-partition", `{"line":1}`},
	} {
		h.Notes = append(h.Notes, Note{Index: i, F: n[0], Value: []byte(n[1])})
	}
	for i, want := range [][]string{{"n1"}, {"n1", "n2"}, {"n1"}, nil} {
		at := Moment{Index: i}
		if got := h.Apart("n0", at); !slices.Equal(got, want) || h.Calm(at, 0) != (want == nil) {
			t.Errorf("after note %d: apart from %v, calm: %v", i, got, h.Calm(at, 0))
		}
	}
}
