package bounded

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	// MaxBuffered limits the bytes of requests and unwritten replies that the Clients of a Budget
	// hold. The first Small bytes of each are free, so large and slow clients cannot exclude others.
	MaxBuffered = 64 << 20

	// A Client may pipeline InitialWindow requests at first, and one more for every windowStep that
	// were completed, up to MaxWindow. A client that sends a flood and disconnects wastes little work.
	InitialWindow, windowStep, MaxWindow = 16, 8, 1000
)

// Client is the share of a Budget that one connection uses. One goroutine calls Admit, Begin and
// WaitIdle; any goroutine may call the other methods.
type Client struct {
	budget    *Budget
	held      atomic.Int64  // bytes of buffers
	admitted  atomic.Int64  // requests that have a Charge
	completed atomic.Int64  // requests that had one
	open      atomic.Int64  // requests between Begin and End
	ended     chan struct{} // wakes Begin and WaitIdle
}

// NewClient returns a Client that has been charged nothing.
func (b *Budget) NewClient() *Client { return &Client{budget: b, ended: make(chan struct{}, 1)} }

// Buffered returns the bytes that count toward MaxBuffered.
func (b *Budget) Buffered() int { return int(b.buffered.Load()) }

// Hold charges size bytes of buffers, unless the client would then hold more than it leaves free.
// The other clients therefore always find some capacity.
func (c *Client) Hold(size int) bool {
	counted, more := c.add(size)
	if more > 0 && counted > MaxBuffered-c.budget.buffered.Load() {
		c.add(-size)
		return false
	}
	return true
}

// ForceHold is Hold for a short reply, which cannot be refused. The window bounds their number.
func (c *Client) ForceHold(size int) { c.add(size) }

// Free returns bytes of buffers.
func (c *Client) Free(size int) { c.add(-size) }

// FreeAll returns all bytes of buffers.
func (c *Client) FreeAll() { c.add(-int(c.held.Load())) }

// add returns how many of the client's bytes now count toward MaxBuffered, and how many more.
func (c *Client) add(size int) (counted, more int64) {
	held := c.held.Add(int64(size))
	counted = max(held-Small, 0)
	if more = counted - max(held-int64(size)-Small, 0); more != 0 {
		c.budget.buffered.Add(more)
	}
	return counted, more
}

// Charge is admitted work. Its owner calls Release exactly once.
type Charge struct {
	client     *Client
	lane       *lane
	size       int
	admittedAt time.Time
}

// Admit charges a request as work. It waits until the context ends, and at most for maxWait if that
// is not zero.
func (c *Client) Admit(ctx context.Context, size int, maxWait time.Duration) (Charge, bool) {
	b := c.budget
	size = min(max(size, MinCharge), b.limit)
	l := b.laneFor(size)
	if size <= Small && c.admitted.Load() == 0 {
		l = &b.lanes[reserveLane]
	}
	if !b.tryAcquire(l, size) {
		if maxWait > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, maxWait)
			defer cancel()
		}
		if !b.acquire(ctx, l, size) {
			return Charge{}, false
		}
	}
	c.admitted.Add(1)
	return Charge{client: c, lane: l, size: size, admittedAt: time.Now()}, true
}

// Release ends the work. If it has taken longer than lateAfter, the Budget admits less for a while.
func (c Charge) Release(lateAfter time.Duration) {
	c.client.completed.Add(1)
	late := time.Since(c.admittedAt) > lateAfter
	c.release(func(b *Budget) { b.adapt(c, late) })
}

// Cancel returns the charge for work that has not been started.
func (c Charge) Cancel() { c.release(func(*Budget) {}) }

func (c Charge) release(adapt func(*Budget)) {
	c.client.admitted.Add(-1)
	b := c.client.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	adapt(b)
	c.lane.used -= c.size
	for i := range b.lanes {
		b.admit(&b.lanes[i])
	}
}

// Begin opens a pipelined request once the window allows it, unless the context ends first.
func (c *Client) Begin(ctx context.Context) bool {
	window := min(InitialWindow+c.completed.Load()/windowStep, MaxWindow)
	if !c.waitBelow(ctx, window) {
		return false
	}
	c.open.Add(1)
	return true
}

// End closes n requests, whose replies have been written or discarded.
func (c *Client) End(n int) {
	c.open.Add(int64(-n))
	select {
	case c.ended <- struct{}{}:
	default:
	}
}

// Open returns the number of requests between Begin and End.
func (c *Client) Open() int { return int(c.open.Load()) }

// WaitIdle waits until no request is open, or the context ends.
func (c *Client) WaitIdle(ctx context.Context) { c.waitBelow(ctx, 1) }

func (c *Client) waitBelow(ctx context.Context, n int64) bool {
	for c.open.Load() >= n {
		select {
		case <-c.ended:
		case <-ctx.Done():
			return false
		}
	}
	return true
}
