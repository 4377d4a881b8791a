package benchtest

import "flag"

var allSeeds = flag.Bool("all-seeds", false, "test workloads with all seeds, not with one in ten")

// Seeds returns how many of the seeds a test of a workload should run. All of them take minutes.
func Seeds(all uint64) uint64 {
	if *allSeeds {
		return all
	}
	return max(all/10, 1)
}
