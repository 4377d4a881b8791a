package session

import (
	"strings"
	"testing"

	"maelraft/raft"
)

// Two machines differ only in the digests of the answers at indexes 1 and 2.
func TestCaptureAfterOmitsEarlierAnswers(t *testing.T) {
	captureWith := func(digest func(string) uint64, after raft.Index) string {
		m, _ := New(&recorder{}, digest, Limits{})
		m.Apply(1, command("a", 1, 0, "x").Format2())
		m.Apply(2, command("a", 2, 0, "x"))
		var state strings.Builder
		if err := m.CaptureAfter(after)(&state); err != nil {
			t.Fatal(err)
		}
		return state.String()
	}
	for after, want := range map[raft.Index]bool{1: false, 2: true} {
		if equal := captureWith(digest, after) == captureWith(nil, after); equal != want {
			t.Errorf("after index %d, the captures are equal: %v", after, equal)
		}
	}
}
