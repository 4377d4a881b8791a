package stderr

import (
	"slices"
	"strings"
	"testing"
)

func TestKinds(t *testing.T) {
	trace := func(line, message string) string {
		return "Traceback (most recent call last):\n  File \"a.py\", line " + line + ", in f\n" +
			message + "\n"
	}
	log := "NetError: 1\n" + strings.Repeat(logLine, 20) + trace("3", "KeyError: 1") +
		trace("4", "KeyError: 1") + trace("3", "KeyError: 2") + "NetError: 2"
	want := []Kind{{"a.py:3: KeyError: 1", 2}, {"a.py:4: KeyError: 1", 1}, {"NetError: 1", 2}}
	if got := Kinds(strings.NewReader(log)); !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}

func FuzzKinds(f *testing.F) {
	for _, trace := range traces {
		f.Add(trace[:min(len(trace), 1000)])
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, kind := range Kinds(strings.NewReader(text)) {
			if kind.Count < 1 || kind.First == "" || strings.Contains(kind.First, "\n") {
				t.Errorf("got %+v", kind)
			}
		}
	})
}
