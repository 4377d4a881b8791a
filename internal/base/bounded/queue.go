package bounded

import (
	"context"
	"io"
	"runtime"
	"sync"
	"time"
)

const (
	// keepBuffer is the largest buffer, in bytes, that a Queue keeps for reuse.
	keepBuffer = 1 << 20
	// batchWindow is how soon a line must follow another one to count as part of a burst.
	batchWindow = 100 * time.Microsecond
)

// Queue holds lines for a writer that may block, so that the producers never do. A line that does
// not fit is dropped whole, as a network would drop it. A Queue is safe for concurrent use.
type Queue struct {
	// TryWrite is optional, and is set before the first line. It writes as much of a text to the
	// destination as is possible without blocking. A line that arrives alone takes that way, which
	// is faster than waking the goroutine in WriteTo (BenchmarkDirect in package sockets).
	TryWrite func(text []byte) int

	wake chan struct{}

	mu       sync.Mutex
	pending  []byte
	writing  int           // bytes that WriteTo has taken and not yet written
	written  chan struct{} // if not nil, is closed after the next write
	lastLine time.Time
	closed   bool
}

// NewQueue returns an empty Queue. One goroutine must call either WriteTo or Read.
func NewQueue() *Queue { return &Queue{wake: make(chan struct{}, 1)} }

// Add queues a copy of line, and a newline. It reports false if the queue is closed, or would then
// hold more than limit bytes.
func (q *Queue) Add(line []byte, limit int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	before := len(q.pending) + q.writing
	if q.closed || len(line) >= limit-before {
		return false
	}
	q.pending = append(append(q.pending, line...), '\n')
	if q.TryWrite != nil {
		if before == 0 && time.Since(q.lastLine) > batchWindow {
			sent := q.TryWrite(q.pending)
			q.pending = append(q.pending[:0], q.pending[sent:]...)
		}
		q.lastLine = time.Now()
	}
	if len(q.pending) > 0 {
		q.signal()
	}
	return true
}

// IsClosed reports whether the queue takes no more lines, whatever their size.
func (q *Queue) IsClosed() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.closed
}

// Len returns the number of bytes that have not been written yet.
func (q *Queue) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.pending) + q.writing
}

// WaitBelow waits until the queue holds fewer than size bytes, or the context ends.
func (q *Queue) WaitBelow(ctx context.Context, size int) {
	for ctx.Err() == nil {
		q.mu.Lock()
		if len(q.pending)+q.writing < size {
			q.mu.Unlock()
			return
		}
		if q.written == nil {
			q.written = make(chan struct{})
		}
		written := q.written
		q.mu.Unlock()
		select {
		case <-written:
		case <-ctx.Done():
		}
	}
}

// WriteTo writes the lines to w, all that have gathered in one call, until the queue is closed and
// empty. If a write fails, it closes the queue and discards the rest.
func (q *Queue) WriteTo(w io.Writer) (total int64, err error) {
	var batch []byte
	for closed := false; !closed && err == nil; {
		<-q.wake
		// The first line of a burst wakes this goroutine. The goroutines that are about to add the
		// others run first, and all lines share one system call.
		runtime.Gosched()
		if cap(batch) > keepBuffer {
			batch = nil
		}
		q.mu.Lock()
		batch, q.pending = q.pending, batch[:0]
		q.writing, closed = len(batch), q.closed
		q.mu.Unlock()

		if len(batch) > 0 {
			var n int
			n, err = w.Write(batch)
			total += int64(n)
		}
		q.finishWrite(err)
	}
	return total, err
}

// Read implements io.Reader, for a consumer that pulls the lines. It waits until there is
// something to read, and returns io.EOF once the queue is closed and empty.
func (q *Queue) Read(p []byte) (int, error) {
	for {
		q.mu.Lock()
		n, closed := copy(p, q.pending), q.closed
		if q.pending = q.pending[n:]; len(q.pending) == 0 {
			q.pending = nil
		}
		q.mu.Unlock()
		switch {
		case n > 0 || len(p) == 0:
			q.finishWrite(nil)
			return n, nil
		case closed:
			return 0, io.EOF
		}
		<-q.wake
	}
}

func (q *Queue) finishWrite(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.writing = 0
	if err != nil {
		q.closed, q.pending = true, nil
	}
	if q.written != nil {
		close(q.written)
		q.written = nil
	}
}

// Close rejects further lines. WriteTo returns when it has written those in the queue.
func (q *Queue) Close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.signal()
}

func (q *Queue) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}
