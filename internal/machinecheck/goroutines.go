package machinecheck

import (
	"context"
	"crypto/rand"
	"regexp"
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

// HasBackgroundGoroutines reports whether a goroutine runs that is not one of package testing or the
// runtime. Code that exchanges a channel with such a goroutine ends the process if it runs on the
// virtual clock of testing/synctest.
func HasBackgroundGoroutines() bool {
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, 2) // writing to memory cannot fail
	for line := range strings.Lines(stacks.String()) {
		if strings.HasPrefix(line, "created by ") && !standardCreator.MatchString(line) {
			return true
		}
	}
	return false
}

var standardCreator = regexp.MustCompile(`^created by (testing|runtime|os/signal)[./]`)
