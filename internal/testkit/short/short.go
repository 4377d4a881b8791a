// Package short scales down long tests under `go test -short`, as in `make test`.
//
// Scale seeds, sizes and durations, but never a table of cases: a table runs every row, and a slow
// row calls [Skip] in its own subtest. Like [testing.Short], these functions panic before the flags
// are parsed, so call them in a test and not in the declaration of a variable or a flag.
package short

import (
	"os"
	"testing"
)

// Step returns the stride of a loop over seeds or positions: 20 in a short run, and otherwise 1.
func Step() int {
	if testing.Short() {
		return 20
	}
	return 1
}

// Runs returns one in [Step] of all iterations, and at least one.
func Runs[N ~int | ~int64 | ~uint64](all N) N { return max(all/N(Step()), 1) }

// SkipsSlow reports whether slow tests are skipped. They are in a short run, unless the environment
// variable MAELRAFT_SLOW_TESTS is set, as in CI.
func SkipsSlow() bool { return testing.Short() && os.Getenv("MAELRAFT_SLOW_TESTS") == "" }

// Skip marks a test or a row as slow. The reason says what makes it slow.
func Skip(t testing.TB, reason string) {
	t.Helper()
	if SkipsSlow() {
		t.Skip("runs without -short: " + reason)
	}
}

// SkipLong skips a long search in every short run, also in CI.
func SkipLong(t testing.TB, reason string) {
	t.Helper()
	if testing.Short() {
		t.Skip("runs without -short, and not in CI: " + reason)
	}
}
