// Package mutant selects a mutant at run time. Only the copies of the source that
// scripts/mutants compiles import it; the product does not.
package mutant

import (
	"os"
	"strconv"
	"sync/atomic"
)

const (
	// Selected is the environment variable with the number of the active mutant, from 1 to Max.
	Selected = "MAELRAFT_MUTANT"
	// Profile is the environment variable with the path of a file. The byte at a mutant's number
	// becomes 1 when that mutant would have changed a condition.
	Profile = "MAELRAFT_MUTANT_PROFILE"
	// Max is the highest number of a mutant.
	Max = 1 << 14
)

var (
	selected, _ = strconv.Atoi(os.Getenv(Selected))
	profile, _  = os.OpenFile(os.Getenv(Profile), os.O_WRONLY, 0)
	recorded    [Max + 1]atomic.Bool
)

// Force returns forced if a mutant is active, and otherwise the value of its condition.
func Force(number int, forced, value bool) bool {
	if value == forced || number == selected {
		return forced
	}
	if profile != nil && !recorded[number].Load() {
		recorded[number].Store(true)
		if _, err := profile.WriteAt([]byte{1}, int64(number)); err != nil {
			panic(err)
		}
	}
	return value
}
