package diagnose

import (
	"bytes"
	"sync"
	"time"
)

const (
	// maxLineStart is how many bytes of a line an Output keeps.
	maxLineStart = 1024
	// staleAfter is the age from which unread input or an unfinished line counts as evidence. A
	// healthy node has both for a moment.
	staleAfter = 500 * time.Millisecond
)

// Output is a writer that follows a node's stdout, and keeps the start of the unfinished line. It
// is safe for concurrent use.
type Output struct {
	mu      sync.Mutex
	line    []byte
	started time.Time // of line
	lines   int64
}

// Write implements io.Writer. It never fails.
func (o *Output) Write(data []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	rest := data
	o.lines += int64(bytes.Count(data, []byte{'\n'}))
	if i := bytes.LastIndexByte(data, '\n'); i >= 0 {
		o.line, rest = o.line[:0], data[i+1:]
	}
	if len(o.line) == 0 {
		rest = bytes.TrimLeft(rest, "\x00") // the second half of a newline in UTF-16
		o.started = time.Now()
	}
	o.line = append(o.line, rest[:min(len(rest), maxLineStart-len(o.line))]...)
	return len(data), nil
}

// Unfinished returns the start of the line that has no newline yet, and whether the node has had
// the time to finish it.
func (o *Output) Unfinished() (line []byte, stale bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return bytes.Clone(o.line), time.Since(o.started) >= staleAfter
}

// Lines returns the number of complete lines.
func (o *Output) Lines() int64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.lines
}

// Input counts the bytes that are written to a node's stdin. It is safe for concurrent use.
type Input struct {
	mu    sync.Mutex
	total int64
	// Two periods of length staleAfter cover all recent writes, without a record for each.
	start             time.Time // of the current period
	current, previous int64
}

// Add counts a write. It must precede the write, so that all bytes in the pipe are counted.
func (in *Input) Add(bytes int) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.advance()
	in.total += int64(bytes)
	in.current += int64(bytes)
}

// Sent returns the number of all bytes, and of those that the node may not have had time to read.
func (in *Input) Sent() (total, recent int64) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.advance()
	return in.total, in.current + in.previous
}

func (in *Input) advance() {
	switch age := time.Since(in.start); {
	case age >= 2*staleAfter:
		in.start, in.current, in.previous = time.Now(), 0, 0
	case age >= staleAfter:
		in.start, in.current, in.previous = in.start.Add(staleAfter), 0, in.current
	}
}
