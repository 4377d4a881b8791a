package terminal

import (
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
)

// The reasons that decide the verdict come first, and each is labeled with its own effect.
func TestCausesGiveVerdictAndReasons(t *testing.T) {
	t.Parallel()
	all := result.Causes{
		{Text: "a", Official: checker.Unknown, Strict: checker.Unknown},
		{Text: "b", Official: checker.Valid, Strict: checker.Invalid},
		{Text: "c", Official: checker.Unknown, Strict: checker.Valid},
	}
	for _, c := range []struct {
		quirks  bool
		verdict checker.Verdict
		text    string
	}{
		{false, checker.Invalid, "Not valid: b\nInconclusive: a\nInconclusive as Elle judges: c\n"},
		{
			true, checker.Unknown,
			"Inconclusive: a\nInconclusive: c\nNot valid if judged strictly: b\n",
		},
	} {
		r := result.Result{Quirks: c.quirks}
		r.Conclude(all)
		var text strings.Builder
		WriteCauses(r.Causes, &text, c.quirks, "Elle")
		if r.Verdict != c.verdict || text.String() != c.text {
			t.Errorf("quirks %v: got %s and\n%s", c.quirks, r.Verdict, &text)
		}
	}
}
