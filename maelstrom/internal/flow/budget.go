// Package flow bounds the memory and the work that input can cause. A Budget admits work by its
// size in bytes, and a Queue holds output for a reader that may be slow.
package flow

import (
	"context"
	"math"
	"sync"

	"maelraft/maelstrom/fair"
)

// Small is the size in bytes up to which a request or a reply is cheap enough to go ahead of others.
const Small = 8 << 10

// Budget limits the bytes of work in progress. Waiting work is admitted fairly by size, so small
// work does not wait behind much larger work, nor large work behind a flood of small work. Work
// that is larger than the whole budget is admitted alone. A Budget is safe for concurrent use.
type Budget struct {
	limit int

	mu      sync.Mutex
	used    int
	waiters fair.Queue[*waiter]
}

type waiter struct {
	size      int
	admitted  chan struct{}
	cancelled bool
}

// NewBudget returns a Budget of limit bytes.
func NewBudget(limit int) *Budget {
	return &Budget{limit: limit, waiters: fair.Queue[*waiter]{Smallest: Small}}
}

// TryAcquire charges size bytes if they are available now.
func (b *Budget) TryAcquire(size int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.fits(size) {
		return false
	}
	b.used += size
	return true
}

// Acquire charges size bytes as soon as they are available, and reports whether that happened
// before the context ended.
func (b *Budget) Acquire(ctx context.Context, size int) bool {
	w := &waiter{size: size, admitted: make(chan struct{})}
	b.mu.Lock()
	b.waiters.Add(w, size, math.MaxInt)
	b.admit()
	b.mu.Unlock()

	select {
	case <-w.admitted:
		return true
	case <-ctx.Done():
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	select {
	case <-w.admitted:
		return true
	default:
	}
	w.cancelled = true
	b.admit() // the waiter behind it may need less
	return false
}

// Release returns bytes that were charged.
func (b *Budget) Release(size int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= size
	b.admit()
}

func (b *Budget) fits(size int) bool { return b.used == 0 || b.used+size <= b.limit }

// admit admits waiters in their order while there is room.
func (b *Budget) admit() {
	for {
		if _, ok := b.waiters.TakeLate(func(w *waiter) bool { return w.cancelled }); ok {
			continue
		}
		w, ok := b.waiters.Take(b.fits)
		if !ok {
			return
		}
		b.used += w.size
		close(w.admitted)
	}
}
