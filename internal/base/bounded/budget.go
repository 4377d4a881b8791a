// Package bounded bounds the memory and the work that input can cause. A Budget admits work by its
// size in bytes, and a Queue holds output for a reader that may be slow.
package bounded

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// Small is the size in bytes up to which a request or a reply may go ahead of others.
	Small = 8 << 10
	// MinCharge is the least that a Client's request costs, so a limit in bytes also limits the count.
	MinCharge = 512

	// maxShrink is the factor by which late work can lower the limit of a lane.
	maxShrink = 16
	// oversizePause is how long work beyond a lowered limit waits for replies to be on time again.
	oversizePause = 3 * time.Second
)

// A node handles requests in order, so a small one would be late behind many large ones, and a
// client with one request behind the clients that pipeline thousands. Each kind has its own lane.
const (
	largeLane   = iota // work of more than Small bytes
	smallLane          // other work
	reserveLane        // small work of a Client that has no other work
	laneCount
)

// Budget limits the load that one entrance puts on a node. It is safe for concurrent use.
//
// It limits the bytes of work in progress, in each of three lanes. Waiting work is admitted fairly
// by size, and work that is larger than the limit is admitted alone. An entrance whose clients have
// connections of their own charges through a Client for each, which also limits their buffers.
type Budget struct {
	limit    int
	buffered atomic.Int64 // bytes that Clients hold

	mu    sync.Mutex
	lanes [laneCount]lane
	late  bool // the last work of a Client finished late
}

type lane struct {
	limit     int // below that of the Budget while work finishes late
	loweredAt time.Time
	used      int
	waiting   int
	waiters   fairQueue[*waiter]
}

type waiter struct {
	size     int
	admitted chan struct{}
	canceled bool
}

// NewBudget returns a Budget with limit bytes in each lane.
func NewBudget(limit int) *Budget {
	b := &Budget{limit: limit}
	for i := range b.lanes {
		b.lanes[i] = lane{limit: limit, waiters: fairQueue[*waiter]{Smallest: 2 * MinCharge}}
	}
	b.lanes[largeLane].waiters.Smallest = Small
	return b
}

// TryAcquire charges size bytes if they are available now.
func (b *Budget) TryAcquire(size int) bool { return b.tryAcquire(b.laneFor(size), size) }

// Acquire charges size bytes as soon as they are available, and reports whether that happened
// before the context ended.
func (b *Budget) Acquire(ctx context.Context, size int) bool {
	return b.acquire(ctx, b.laneFor(size), size)
}

// Release returns the bytes of one TryAcquire or Acquire.
func (b *Budget) Release(size int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	l := b.laneFor(size)
	l.used -= size
	b.admit(l)
}

func (b *Budget) laneFor(size int) *lane {
	if size > Small {
		return &b.lanes[largeLane]
	}
	return &b.lanes[smallLane]
}

func (b *Budget) tryAcquire(l *lane, size int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if l.waiting > 0 || !b.fits(l, size) {
		return false
	}
	l.used += size
	return true
}

func (b *Budget) acquire(ctx context.Context, l *lane, size int) bool {
	w := &waiter{size: size, admitted: make(chan struct{})}
	b.mu.Lock()
	l.waiters.Add(w, size, math.MaxInt)
	l.waiting++
	b.admit(l)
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
	w.canceled = true
	b.admit(l) // the waiter behind it may need less
	return false
}

func (b *Budget) fits(l *lane, size int) bool {
	if l.used+size <= l.limit {
		return true
	}
	// If one such request is too much for the network, a series of them must not starve all others.
	return l.used == 0 && (!b.late || time.Since(l.loweredAt) > oversizePause)
}

// admit admits the waiters of a lane in their order while they fit.
func (b *Budget) admit(l *lane) {
	for l.waiting > 0 {
		if _, ok := l.waiters.TakeLate(func(w *waiter) bool { return w.canceled }); ok {
			l.waiting--
			continue
		}
		w, ok := l.waiters.Take(func(size int) bool { return b.fits(l, size) })
		if !ok {
			return
		}
		l.waiting--
		l.used += w.size
		close(w.admitted)
	}
}

// adapt adjusts the limit of a lane to how some work has ended. If the network or the disk is too
// slow for the admitted work, every reply is late, and the clients' retries keep it so. The limit
// therefore halves until replies are on time, and then grows back.
func (b *Budget) adapt(c Charge, late bool) {
	b.late = late
	switch l := c.lane; {
	case !late:
		l.limit = min(l.limit+c.size/4, b.limit)
	case c.size <= MinCharge: // its size is not what has made it late
	case c.admittedAt.After(l.loweredAt): // otherwise the last reduction has covered it
		l.limit, l.loweredAt = max(l.limit/2, b.limit/maxShrink), time.Now()
	}
}
