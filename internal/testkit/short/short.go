// Package short scales down long tests under `go test -short`, as in `make test`.
//
// Scale seeds, sizes and durations, but never a table of cases: a table runs every row, and a slow
// row calls [Skip] in its own subtest. Like [testing.Short], these functions panic before the flags
// are parsed, so call them in a test and not in the declaration of a variable or a flag.
package short

import "testing"

// Step returns the stride of a loop over seeds or positions: 20 in a short run, and otherwise 1.
func Step() int {
	if testing.Short() {
		return 20
	}
	return 1
}

// Runs returns one in [Step] of all iterations, and at least one.
func Runs[N ~int | ~int64 | ~uint64](all N) N { return max(all/N(Step()), 1) }

// Skip skips a test or a row in a short run. The reason says what makes it slow.
func Skip(t testing.TB, reason string) {
	t.Helper()
	if testing.Short() {
		t.Skip("runs without -short: " + reason)
	}
}
