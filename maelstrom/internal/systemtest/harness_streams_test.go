package systemtest

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"sync"
	"time"
)

// lineWriter cuts what is written into lines.
type lineWriter struct {
	take func(line []byte)
	part []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for rest := p; ; {
		text, after, ended := bytes.Cut(rest, []byte{'\n'})
		w.part = append(w.part, text...)
		if !ended {
			return len(p), nil
		}
		w.take(w.part)
		w.part, rest = nil, after
	}
}

// feed is a pipe of any capacity, whose reader waits in a way that testing/synctest understands.
type feed struct {
	mu     sync.Mutex
	filled sync.Cond
	buffer []byte
	closed bool
}

func newFeed() *feed {
	f := &feed{}
	f.filled.L = &f.mu
	return f
}

func (f *feed) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.buffer = append(f.buffer, p...)
	f.filled.Signal()
	return len(p), nil
}

func (f *feed) Read(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for len(f.buffer) == 0 {
		if f.closed {
			return 0, io.EOF
		}
		f.filled.Wait()
	}
	n := copy(p, f.buffer)
	f.buffer = f.buffer[n:]
	return n, nil
}

func (f *feed) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	f.filled.Signal()
	return nil
}

// queue delivers messages to one node as Maelstrom does: it takes the one that is due first and
// sleeps until it is due, while all later arrivals wait.
type queue struct {
	stdin io.Writer
	delay func() time.Duration

	mu     sync.Mutex
	filled sync.Cond
	parts  []parcel
	closed bool
}

type parcel struct {
	due  time.Time
	text []byte
}

func newQueue(stdin io.Writer, delay func() time.Duration) *queue {
	q := &queue{stdin: stdin, delay: delay}
	q.filled.L = &q.mu
	return q
}

func (q *queue) run() {
	for {
		q.mu.Lock()
		for len(q.parts) == 0 && !q.closed {
			q.filled.Wait()
		}
		if q.closed {
			q.mu.Unlock()
			return
		}
		first := q.parts[0]
		q.parts = q.parts[1:]
		q.mu.Unlock()
		time.Sleep(time.Until(first.due))
		_, _ = q.stdin.Write(first.text)
	}
}

func (q *queue) put(text []byte, delay time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	p := parcel{time.Now().Add(delay), text}
	at, _ := slices.BinarySearchFunc(q.parts, p, func(a, b parcel) int {
		return cmp.Or(a.due.Compare(b.due), -1) // behind its equals
	})
	q.parts = slices.Insert(q.parts, at, p)
	q.filled.Signal()
}

// Write takes a client's line, which is due at once.
func (q *queue) Write(text []byte) (int, error) {
	q.put(slices.Clone(text), 0)
	return len(text), nil
}

func (q *queue) Close() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.filled.Signal()
	return nil
}

// syncBuffer is a writer that is safe for concurrent use.
type syncBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (n *syncBuffer) Write(p []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.text.Write(p)
}

// blockedWriter blocks every write until open is closed.
type blockedWriter struct {
	open   chan struct{}
	writes []string
}

func (w *blockedWriter) Write(p []byte) (int, error) {
	<-w.open
	w.writes = append(w.writes, string(p))
	return len(p), nil
}
