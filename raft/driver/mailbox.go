package driver

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// calmItems is how many items in a row must come alone before the receiver stops yielding.
const calmItems = 16

// mailbox passes items from any number of goroutines to one, in order. Unlike a channel, it hands
// over all waiting items at once, and never makes a sender wait.
type mailbox[T any] struct {
	ready  chan struct{} // holds a token when there may be something to do; nil if nothing waits
	alone  int           // how many of the last items came alone; it belongs to the receiver
	yields atomic.Bool   // the receiver has work, and lets the senders go first

	mu    sync.Mutex
	items []T
	taken chan struct{} // closed by the next take; nil unless a sender waits for that
}

// put adds an item.
func (m *mailbox[T]) put(item T) {
	m.mu.Lock()
	m.items = append(m.items, item)
	isFirst := len(m.items) == 1
	m.mu.Unlock()
	if isFirst {
		m.wake()
	}
}

// wake leaves a token in ready.
func (m *mailbox[T]) wake() {
	select {
	case m.ready <- struct{}{}:
	default:
	}
}

// wait waits for a token. If senders have competed, it then yields, so that those which are about
// to add an item share one take. A single sender would only lose time by that.
func (m *mailbox[T]) wait() (hasYielded bool) {
	<-m.ready
	if m.alone == calmItems {
		return false
	}
	m.yields.Store(true)
	runtime.Gosched()
	m.yields.Store(false)
	return true
}

// take removes and returns all items. The mailbox reuses the memory of an earlier result.
func (m *mailbox[T]) take(earlier []T) []T {
	clear(earlier)
	m.mu.Lock()
	defer m.mu.Unlock()
	items := m.items
	m.items = earlier[:0]
	m.releaseLocked()
	if len(items) > 1 {
		m.alone = 0
	} else {
		m.alone = min(m.alone+len(items), calmItems)
	}
	return items
}

// release wakes the senders that wait for a take, so that they can decide again.
func (m *mailbox[T]) release() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.releaseLocked()
}

func (m *mailbox[T]) releaseLocked() {
	if m.taken != nil {
		close(m.taken)
		m.taken = nil
	}
}

// size returns the number of items.
func (m *mailbox[T]) size() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.items)
}

// whenBelow returns nil if the mailbox has fewer items than limit, or else a channel that is closed
// when they have been taken, or by release.
func (m *mailbox[T]) whenBelow(limit int) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.items) < limit {
		return nil
	}
	if m.taken == nil {
		m.taken = make(chan struct{})
	}
	return m.taken
}
