package clock

import (
	"context"
	"testing"
	"time"
)

// SleepExactly must beat the runtime's granularity of 1 ms. The bound is generous because of busy
// machines.
func TestPreciseSleep(t *testing.T) {
	t.Parallel()
	best := time.Hour
	for range 30 {
		start := time.Now()
		if !SleepExactly(t.Context(), 3*time.Millisecond) {
			t.Fatal("interrupted")
		}
		took := time.Since(start)
		if took < 3*time.Millisecond {
			t.Fatalf("woke up after %v", took)
		}
		best = min(best, took)
	}
	if best > 4*time.Millisecond {
		t.Errorf("never closer than %v", best)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if SleepExactly(ctx, time.Hour) || Sleep(ctx, 0) {
		t.Error("not interrupted")
	}
}

// One outlier in a hundred does not affect the 99th percentile.
func TestLateness(t *testing.T) {
	t.Parallel()
	l := &Lateness{}
	if mean, p99, worst := l.Summary(); mean+p99+worst != 0 {
		t.Error("nothing was late")
	}
	for i := range 99 {
		l.Record(time.Duration(i) * 10 * time.Microsecond)
	}
	l.Record(time.Hour)
	if _, p99, worst := l.Summary(); p99 != time.Millisecond || worst != time.Hour {
		t.Errorf("%v, at worst %v", p99, worst)
	}
	l.Record(time.Hour)
	if _, p99, _ := l.Summary(); p99 != time.Hour {
		t.Errorf("%v", p99)
	}
}
