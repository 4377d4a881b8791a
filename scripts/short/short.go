// Package short scales down long tests. With the build tag "short" or the race detector, a test
// performs one in Step of its iterations. This package is for maelraft's own use.
//
// Deprecated: Use [testing.Short]. Some leaves out the rows of a table without reporting a skip.
package short

// Runs returns how many of all iterations a test should perform.
func Runs[N ~int | ~int64 | ~uint64](all N) N { return max(all/Step, 1) }

// Some returns the prefix of cases that a test should run. List the most important cases first.
func Some[T any](cases []T) []T { return cases[:Runs(len(cases))] }
