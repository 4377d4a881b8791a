package machinecheck

import (
	"context"
	"crypto/rand"
	"runtime/pprof"
	"strings"
)

// leavesGoroutines calls f, and reports whether goroutines that it has started are still running.
// A machine that does so cannot run on the virtual clock of testing/synctest: its ticker would fire
// for each simulated second, and synctest.Test waits until all goroutines have ended.
func leavesGoroutines(f func()) bool {
	label := rand.Text() // goroutines inherit it
	labels := pprof.Labels("machinecheck", label)
	pprof.Do(context.Background(), labels, func(context.Context) { f() })
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // writing to memory cannot fail
	return strings.Contains(profile.String(), label)
}
