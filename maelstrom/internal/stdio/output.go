package stdio

import (
	"bytes"
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
)

const (
	// congested is the size of the queue, in bytes, above which the node drops new requests and its
	// messages to peers. Replies to requests already accepted are dropped only above maxQueued.
	congested, maxQueued = 16 << 20, 256 << 20
	// flushTimeout is how long the node waits at its end for stdout to take the rest.
	flushTimeout = time.Second
)

// output is the io.Writer to which the official client's Send writes. It queues whole lines, so a
// slow reader of stdout never blocks Raft, and a dropped line never leaves a fragment behind.
type output struct {
	queue   *bounded.Queue
	drops   *drops.Counter
	flushed chan struct{}

	line      []byte      // the line so far; Send holds its mutex over both of its writes
	opened    atomic.Bool // init_ok has been queued
	initReply chan []byte // takes the only line that can come before

	largeReplies *bounded.Budget // admits one at a time
	mu           sync.Mutex      // orders additions to waiting before close
	closing      bool
	waiting      sync.WaitGroup // large replies
	ctx          context.Context
	cancel       context.CancelFunc
}

func newOutput(stdout io.Writer, counter *drops.Counter) *output {
	o := &output{
		queue: bounded.NewQueue(), drops: counter, flushed: make(chan struct{}),
		initReply: make(chan []byte, 1), largeReplies: bounded.NewBudget(bounded.Small),
	}
	o.ctx, o.cancel = context.WithCancel(context.Background())
	go func() {
		defer close(o.flushed)
		if _, err := o.queue.WriteTo(stdout); err != nil {
			counter.Add(drops.OutputFull, "error", err)
		}
	}()
	return o
}

// Write implements io.Writer. It never blocks and never fails.
func (o *output) Write(p []byte) (int, error) {
	part, isEnd := bytes.CutSuffix(p, []byte{'\n'})
	o.line = append(o.line, part...)
	if !isEnd {
		return len(p), nil
	}
	if o.isOpen() {
		o.add(o.line)
	} else {
		o.initReply <- bytes.Clone(o.line)
	}
	if o.line = o.line[:0]; cap(o.line) > backend.MaxRequest {
		o.line = nil
	}
	return len(p), nil
}

func (o *output) add(line []byte) {
	switch {
	case !utf8.Valid(line): // Maelstrom would silence the node; Send has checked the JSON
		o.drops.Add(drops.BadOutput, "error", jsonl.ErrNotUTF8, "line", jsonl.Excerpt(line))
	case !o.queue.Add(line, maxQueued):
		o.drops.Add(drops.OutputFull, "line", jsonl.Excerpt(line))
	}
}

// open queues init_ok, and allows all later lines.
func (o *output) open(initOK []byte) {
	o.add(initOK)
	o.opened.Store(true)
}

func (o *output) isOpen() bool      { return o.opened.Load() }
func (o *output) isCongested() bool { return o.queue.Len() > congested }

// whenRoomFor calls send with a reply, at once if the reply is small. A client can ask for hundreds
// of large replies with a few bytes each, so those wait until the queue is nearly empty, and Raft's
// messages and small replies wait for one of them at most. If the deadline passes first, send gets
// a short error instead.
func (o *output) whenRoomFor(r backend.Reply, send func(backend.Reply)) {
	if r.Size() <= bounded.Small {
		send(r)
		return
	}
	o.sendLarge(r, send)
}

// sendLarge is a function of its own, so that only a large reply escapes to the heap.
func (o *output) sendLarge(r backend.Reply, send func(backend.Reply)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closing {
		send(r)
		return
	}
	o.waiting.Go(func() {
		ctx := o.ctx
		if !r.Deadline.IsZero() {
			var cancel context.CancelFunc
			ctx, cancel = context.WithDeadline(ctx, r.Deadline)
			defer cancel()
		}
		if o.largeReplies.Acquire(ctx, r.Size()) {
			defer o.largeReplies.Release(r.Size())
			o.queue.WaitBelow(ctx, bounded.Small)
		}
		if ctx.Err() != nil {
			r = r.Undelivered("the reply is large, and there was no room for it in time")
		}
		send(r)
	})
}

// close writes what is left, for flushTimeout at most.
func (o *output) close() {
	o.mu.Lock()
	o.closing = true
	o.mu.Unlock()
	defer o.cancel()
	defer time.AfterFunc(flushTimeout, o.cancel).Stop()
	o.waiting.Wait()
	o.queue.Close()
	select {
	case <-o.flushed:
	case <-o.ctx.Done():
	}
}
