package clock

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// tick is the period of the watchdog.
	tick = 10 * time.Millisecond
	// minPause is how late a tick must be to count as a process pause.
	minPause = 100 * time.Millisecond
	// minDelay is how late a tick must be to count as a wait for a CPU. Timers alone are less late.
	minDelay = 2 * time.Millisecond
)

// Watch is a watchdog that detects pauses of the bench's own process, for example on a busy machine
// or after Ctrl-Z. Such time does not count toward timeouts. A nil Watch detects nothing. Watch is
// safe for concurrent use.
type Watch struct {
	notice func(time.Duration) // called for each pause; may be nil

	mu     sync.Mutex
	last   time.Time
	sum    time.Duration
	pauses []Span
	delays time.Duration // sum of the lateness of ticks that were too short for a pause
}

// Span is a time interval.
type Span struct{ From, To time.Time }

// NewWatch starts a watchdog that runs until ctx is canceled. If notice is not nil, it is called
// with the length of each pause.
func NewWatch(ctx context.Context, notice func(time.Duration)) *Watch {
	w := &Watch{last: time.Now(), notice: notice}
	go func() {
		for Sleep(ctx, tick) {
			w.Stood()
		}
	}()
	return w
}

// Stood returns the total time for which the process has been paused so far.
func (w *Watch) Stood() time.Duration {
	if w == nil {
		return 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if late := now.Sub(w.last) - tick; late > minPause {
		w.sum += late
		w.pauses = append(w.pauses, Span{now.Add(-late), now})
		if w.notice != nil {
			w.notice(late)
		}
	} else if late > minDelay {
		w.delays += late
	}
	w.last = now
	return w.sum
}

// losses returns the total length of the pauses so far, and that of the shorter delays.
func (w *Watch) losses() (paused, delayed time.Duration) {
	if w == nil {
		return 0, 0
	}
	paused = w.Stood()
	w.mu.Lock()
	defer w.mu.Unlock()
	return paused, w.delays
}

// Stop disables the notice callback. It is not called after Stop returns.
func (w *Watch) Stop() {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.notice = nil
}

// Standstills returns the intervals in which the process was paused.
func (w *Watch) Standstills() []Span {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.pauses)
}

// WithTimeout is like context.WithTimeout, but does not count process pauses. After the timeout,
// context.Cause returns context.DeadlineExceeded.
func (w *Watch) WithTimeout(ctx context.Context, d time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	begun, pauses := time.Now(), w.Stood()
	var expire func()
	expire = func() {
		if ctx.Err() != nil {
			return
		}
		if left := d + w.Stood() - pauses - time.Since(begun); left > 0 {
			time.AfterFunc(left, expire)
		} else {
			cancel(context.DeadlineExceeded)
		}
	}
	timer := time.AfterFunc(d, expire)
	return ctx, func() {
		timer.Stop()
		cancel(context.Canceled)
	}
}
