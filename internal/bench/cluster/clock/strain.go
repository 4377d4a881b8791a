package clock

import (
	"fmt"
	"time"
)

const (
	// minLoss is the least time that the bench must have lost to count as starved.
	minLoss = 250 * time.Millisecond
	// maxLostShare is the share of an interval that the bench may lose without counting as starved.
	maxLostShare = 0.1
)

// Strain describes how well the machine kept up during an interval.
type Strain struct {
	Elapsed time.Duration
	// Paused is the time for which the bench's process did not run at all, and Delayed the sum of
	// its shorter waits for a CPU.
	Paused, Delayed time.Duration
	// Saturated reports that the machine had no idle CPU time.
	Saturated bool
}

// Strain starts an interval. The returned function describes the interval up to its call.
// saturation is Saturation, or a substitute in tests.
func (w *Watch) Strain(saturation func() func() bool) func() Strain {
	saturated, begun := saturation(), time.Now()
	paused, delayed := w.losses()
	return func() Strain {
		pausedNow, delayedNow := w.losses()
		return Strain{time.Since(begun), pausedNow - paused, delayedNow - delayed, saturated()}
	}
}

// Starvation describes why timeouts in the interval say nothing about the nodes, or returns "" if
// the machine kept up. The nodes have the bench's priority, so they wait for a CPU when it does.
// Saturation alone is no starvation: programs of a lower priority may have used the idle time.
// Neither are short delays alone: on some systems all timers are late.
func (s Strain) Starvation() string {
	lost, cause := s.Paused, "the bench was not scheduled"
	if s.Saturated {
		lost, cause = s.Paused+s.Delayed, "it had no idle CPU time, and the bench waited for a CPU"
	}
	if lost < minLoss || lost.Seconds() < maxLostShare*s.Elapsed.Seconds() {
		return ""
	}
	return fmt.Sprintf("%s for %.1f s of %.1f s", cause, lost.Seconds(), s.Elapsed.Seconds())
}
