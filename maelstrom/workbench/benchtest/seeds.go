package benchtest

import (
	"flag"

	"maelraft/scripts/short" // users' tests may rely on its build tags
)

var allSeeds = flag.Bool("all-seeds", false, "test workloads with all seeds, not with one in ten")

// Seeds returns how many of the seeds a test of a workload should run. All of them take minutes.
// The result does not depend on [testing.Short].
func Seeds(all uint64) uint64 {
	if *allSeeds {
		return all
	}
	return short.Runs(all / 10)
}
