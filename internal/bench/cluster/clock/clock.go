// Package clock provides the bench's timing: a monotonic clock, precise sleeps, seeded random
// streams that make a test repeatable, and a watchdog that detects pauses of the bench's own
// process.
package clock

import (
	"context"
	"sync/atomic"
	"time"
)

// Clock counts monotonic time from the moment it was made.
type Clock struct{ start time.Time }

// New returns a clock that is at 0 now.
func New() Clock { return Clock{start: time.Now()} }

// Now is the time since the clock was made.
func (c Clock) Now() time.Duration { return time.Since(c.start) }

// At returns what the clock showed at t.
func (c Clock) At(t time.Time) time.Duration { return t.Sub(c.start) }

// sleepTail is the last part of a sleep, which is left to a precise system call: the Go runtime
// rounds idle waits up to whole milliseconds, which is a large error next to a delay of 10 ms.
const sleepTail = 1500 * time.Microsecond

// Sleeper sleeps for a time and reports false if ctx ended first.
type Sleeper func(ctx context.Context, d time.Duration) bool

// Sleep sleeps with the runtime's timers only. It works in virtual time.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// SleepExactly is like Sleep, but more precise. It does not work in virtual time.
func SleepExactly(ctx context.Context, d time.Duration) bool {
	end := time.Now().Add(d)
	if d > sleepTail && !Sleep(ctx, d-sleepTail) {
		return false
	}
	if rest := time.Until(end); rest > 0 {
		shortSleep(rest)
	}
	return ctx.Err() == nil
}

// Lateness measures how late sleeps end. Safe for concurrent use.
type Lateness struct {
	count, sumNS, maxNS atomic.Int64
	steps               [200]atomic.Int64 // histogram with buckets of lateStep; the last is unbounded
}

// lateStep is the resolution of the quantiles.
const lateStep = 250 * time.Microsecond

// Record adds a sleep that ended d too late.
func (l *Lateness) Record(d time.Duration) {
	l.count.Add(1)
	l.sumNS.Add(int64(d))
	l.steps[min(int(d/lateStep), len(l.steps)-1)].Add(1)
	for {
		old := l.maxNS.Load()
		if int64(d) <= old || l.maxNS.CompareAndSwap(old, int64(d)) {
			return
		}
	}
}

// Summary returns the mean, the 99th percentile and the maximum of the lateness.
func (l *Lateness) Summary() (mean, p99, worst time.Duration) {
	n := l.count.Load()
	if n == 0 {
		return 0, 0, 0
	}
	mean, worst = time.Duration(l.sumNS.Load()/n), time.Duration(l.maxNS.Load())
	below := int64(0)
	for i := range len(l.steps) - 1 {
		if below += l.steps[i].Load(); 100*below >= 99*n {
			return mean, min(time.Duration(i+1)*lateStep, worst), worst
		}
	}
	return mean, worst, worst
}
