package exit

import (
	"testing"

	"maelraft/internal/bench/checker"
)

func TestExitCodes(t *testing.T) {
	t.Parallel()
	for v, code := range map[checker.Verdict]int{
		checker.Valid: 0, checker.Invalid: 1,
		checker.Unknown: 2,
	} {
		if got := Code(v); got != code {
			t.Errorf("%s: %d", v, got)
		}
	}
}
