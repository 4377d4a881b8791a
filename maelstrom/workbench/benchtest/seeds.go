package benchtest

import (
	"flag"
	"testing"

	"maelraft/internal/short"
	tagged "maelraft/scripts/short" // users' tests may rely on its build tags
)

var allSeeds = flag.Bool("all-seeds", false, "test workloads with all seeds, not with one in ten")

// Seeds returns how many of the seeds a test of a workload should run. All of them take minutes, so
// it returns one in 10 without the flag -all-seeds. With -short, the race detector or the build tag
// "short", it returns one in 200.
func Seeds(all uint64) uint64 {
	if *allSeeds {
		return all
	}
	// A user may call Seeds in the declaration of a variable, where testing.Short would panic.
	if testing.Testing() && flag.Parsed() && testing.Short() {
		return short.Runs(all / 10)
	}
	return tagged.Runs(all / 10)
}
