package stderr

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A display finds in the lines of Quote what Quote has put there.
func TestQuotationRoundTrip(t *testing.T) {
	t.Parallel()
	const first, last = "panic: one\n\t/app/a.go:1\n", "panic: two\n\t/app/b.go:2\n"
	for _, c := range []struct {
		log, gist string
		summary   int // how many lines end the quotation
	}{
		{"starting\ngiving up\n", "giving up", 0},
		{last, "b.go:2: panic: two", 1},
		{first + last, "b.go:2: panic: two", 2},
		{last + strings.Repeat("sent\n", 2*maxGap) + "disk full\n", "disk full", 2},
	} {
		var tail Tail
		fmt.Fprint(&tail, c.log)
		lines := tail.Quote()
		if isLog := lines[0] == LastLines; isLog != (c.summary == 0) || Gist(lines) != c.gist {
			t.Errorf("the gist is %q, or the heading is wrong: %q", Gist(lines), lines)
		}
		for i, line := range lines {
			if IsSummary(line) != (i >= len(lines)-c.summary) || IsExcerpt(line) != (i > 0) {
				t.Errorf("line %d of %q has the wrong role", i, lines)
			}
		}
		if slices.ContainsFunc(lines, IsCitation) {
			t.Errorf("%q has a citation", lines)
		}
	}
}

// No text of a node hides a citation, or makes a line of a quotation pass for another kind.
func FuzzQuotedLines(f *testing.F) {
	for _, text := range []string{"KeyError: 0", Cite("n1", "x"), lastLine + "x", LastLines, ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if line := Cite("n0", text); !IsCitation(line) {
			t.Errorf("%q is not a citation", line)
		}
		line := QuoteLines([]string{text})[1]
		if !IsExcerpt(line) || IsSummary(line) || IsCitation(line) {
			t.Errorf("%q has the wrong role", line)
		}
	})
}
