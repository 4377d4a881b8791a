// Package short says how much of a long test is done. With the build tag short, as in make test,
// or with the race detector, which makes a test up to ten times slower, a test does one in Step of
// its runs. Without either, as in make long, it does all of them.
package short

// Runs returns how many of so many runs a test does.
func Runs[N ~int | ~int64 | ~uint64](all N) N { return max(all/Step, 1) }

// Some returns which of its cases a test does: the first are the most telling.
func Some[T any](cases []T) []T { return cases[:Runs(len(cases))] }
