package suggest

import "testing"

func TestDidYouMean(t *testing.T) {
	names := []string{"g-set", "test", "raft-election", "3a"}
	for typed, want := range map[string]string{
		"tset":     " (did you mean test?)", // nearer than g-set, because a swap is one typo
		"TEST":     " (did you mean test?)",
		"gset":     " (did you mean g-set?)",
		"election": " (did you mean raft-election?)",
		"7":        "",
		"":         "",
		"nonsense": "",
	} {
		if got := DidYouMean(typed, names); got != want {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
}
