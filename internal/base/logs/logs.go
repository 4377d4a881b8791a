// Package logs provides a node's logger, both under Maelstrom and in a real cluster. Logging must
// not harm the node: values are truncated whatever a client sends, repeated messages are
// rate-limited, and a slow reader of the log never blocks the caller.
package logs

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/internal/base/repeats"
)

const (
	// MaxLines is the number of buffered lines beyond which lines are dropped. MaxValue is the
	// length in bytes at which a value is truncated. It is enough for a stack trace.
	MaxLines, MaxValue = 256, 4 << 10
	// FlushLimit is how long Close waits for buffered lines to be written.
	FlushLimit = time.Second

	// The lines allowed per second with the same message: at level info, and at warn or above.
	maxInfos, maxWarnings = 50, 1
)

// Writer is a non-blocking io.Writer for log lines. It drops lines when its buffer is full, and
// reports their number before the next line that it writes. It is safe for concurrent use.
type Writer struct {
	lines         chan []byte
	lost          atomic.Int64
	closing, done chan struct{}
}

// NewWriter returns a Writer that writes to w. The caller must close it.
func NewWriter(w io.Writer) *Writer {
	l := &Writer{lines: make(chan []byte, MaxLines), closing: make(chan struct{}), done: make(chan struct{})}
	go l.run(w)
	return l
}

// Logger returns a logger that writes to l.
func (l *Writer) Logger(level slog.Level) *slog.Logger {
	return slog.New(newLimiter(slog.NewTextHandler(l, &slog.HandlerOptions{Level: level, ReplaceAttr: shorten})))
}

// shorten truncates long values, which may come from a client.
func shorten(_ []string, a slog.Attr) slog.Attr {
	kind := a.Value.Kind()
	if kind == slog.KindString || (kind == slog.KindAny && a.Key != slog.LevelKey) {
		if text := a.Value.String(); len(text) > MaxValue {
			a.Value = slog.StringValue(string(bytes.ToValidUTF8([]byte(text[:MaxValue]), []byte("?"))) + "...")
		}
	}
	return a
}

// Write queues a line. It never blocks.
func (l *Writer) Write(line []byte) (int, error) {
	select {
	case l.lines <- bytes.Clone(line):
	default:
		l.lost.Add(1)
	}
	return len(line), nil
}

// run writes lines until Close has been called and the buffer is empty.
func (l *Writer) run(w io.Writer) {
	defer close(l.done)
	for {
		select {
		case line := <-l.lines:
			l.put(w, line)
		case <-l.closing:
			for len(l.lines) > 0 {
				l.put(w, <-l.lines)
			}
			l.put(w, nil)
			return
		}
	}
}

func (l *Writer) put(w io.Writer, line []byte) {
	if lost := l.lost.Swap(0); lost > 0 {
		line = append(fmt.Appendf(nil, "level=WARN msg=\"log lines were lost: the reader is too slow\" lines=%d\n", lost), line...)
	}
	if len(line) > 0 {
		_, _ = w.Write(line)
	}
}

// Close waits up to FlushLimit for buffered lines to be written. Later lines are dropped.
func (l *Writer) Close() {
	close(l.closing)
	select {
	case <-l.done:
	case <-time.After(FlushLimit):
	}
}

// limiter is a slog.Handler that limits how often each message is logged per second, so that a
// misbehaving peer cannot fill the disk or flood stderr. Messages are constants, so the table stays
// small. The next line with the same message reports the number suppressed, as left_out. Debug
// lines are never suppressed, because the operator has enabled them explicitly. The lines of a
// lasting failure have their own limit, in package repeats.
type limiter struct {
	slog.Handler
	*limiterState
}

type limiterState struct {
	mu     sync.Mutex
	recent map[string]window
}

// window counts the lines with one message in the current second.
type window struct {
	since           time.Time
	passed, leftOut int
}

func newLimiter(h slog.Handler) slog.Handler {
	return limiter{h, &limiterState{recent: map[string]window{}}}
}

// Handle implements slog.Handler.
func (l limiter) Handle(ctx context.Context, r slog.Record) error {
	if repeats.IsLimited(ctx) {
		return l.Handler.Handle(ctx, r)
	}
	leftOut, pass := l.pass(r)
	if !pass {
		return nil
	}
	if leftOut > 0 {
		r.AddAttrs(slog.Int("left_out", leftOut))
	}
	return l.Handler.Handle(ctx, r)
}

func (l limiter) pass(r slog.Record) (leftOut int, pass bool) {
	limit := maxInfos
	switch {
	case r.Level < slog.LevelInfo:
		return 0, true
	case r.Level >= slog.LevelWarn:
		limit = maxWarnings
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	text := l.recent[r.Message]
	if r.Time.Sub(text.since) >= time.Second {
		leftOut, text = text.leftOut, window{since: r.Time}
	}
	pass = text.passed < limit
	if pass {
		text.passed++
	} else {
		text.leftOut++
	}
	l.recent[r.Message] = text
	return leftOut, pass
}

// WithAttrs implements slog.Handler.
func (l limiter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return limiter{l.Handler.WithAttrs(attrs), l.limiterState}
}

// WithGroup implements slog.Handler.
func (l limiter) WithGroup(name string) slog.Handler {
	return limiter{l.Handler.WithGroup(name), l.limiterState}
}
