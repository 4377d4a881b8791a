package campaign

import (
	"strings"
	"testing"
)

func TestProgressOmitsWholeSentences(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("word ", maxFinding) + "end."
	for finding, want := range map[string]string{
		"One. Two.": "One. Two.", "One. Two. " + long: "One. Two.", long + " Two.": long,
	} {
		if got := firstSentences(finding); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
