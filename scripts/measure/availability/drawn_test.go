package availability

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The figures of the page name their seeds, so a seed must keep its scenario.
func TestSeedKeepsItsScenario(t *testing.T) {
	const want = "4, 257 ms exp., kill+one-way+partition every 8.2s, 8.5 requests/s"
	if got := draw(153).String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDrawnScenariosVary(t *testing.T) {
	var names []string
	for seed := range uint64(100) {
		s := draw(seed)
		if s.script != nil { // with a script, the node would be told the clients' timeout
			t.Errorf("%v has a script", s)
		}
		names = append(names, "^"+s.String())
	}
	parts := []string{"^3,", "^7,", ", 0 ms", "ms,", "uniform", "exp.", "no fault"}
	for _, part := range append(parts, drawnFaults...) {
		if !slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, part) }) {
			t.Errorf("no scenario has %q", part)
		}
	}
}

func TestTalliesAreStored(t *testing.T) {
	path, ours := filepath.Join(t.TempDir(), "tallies.json"), runDrawn(t, 1, 2, ourNode, true)
	writeTallies(t, path, ours)
	if got := readTallies(t, path, 1, 2); !slices.Equal(got, ours) || got[1].Served == 0 {
		t.Errorf("got %+v, want %+v", got, ours)
	}
}
