package stderr

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/bench/evidence"
)

func TestQuotationHasItsGistAndSummary(t *testing.T) {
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
		isLog := lines[0].Kind == evidence.LogHeading
		if isLog != (c.summary == 0) || Gist(lines) != c.gist {
			t.Errorf("the gist is %q, or the heading is wrong: %q", Gist(lines), lines)
		}
		if !isLog && len(Summary(lines)) != c.summary {
			t.Errorf("%q has the summary %q", lines, Summary(lines))
		}
	}
}
