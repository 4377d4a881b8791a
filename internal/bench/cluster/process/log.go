package process

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/evidence"
)

// echoLimit is how many bytes of a line on stderr are copied to the terminal.
const echoLimit = 64 << 10

// errorLog stores a node's stderr.
type errorLog struct {
	file   *os.File
	times  *os.File // has the arrival times of its lines, or is nil
	stored stderr.Log
	echo   io.Writer // gets a copy, or nil
	node   string
	done   chan struct{} // closed when stderr has been read to its end
	// abandoned is set if the bench closes stderr before its end.
	abandoned atomic.Bool

	mu   sync.Mutex
	last stderr.Tail
}

// openLog opens a node's log for appending, so that it spans restarts.
func openLog(node, path string, limit int64, echo io.Writer) (*errorLog, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	l := &errorLog{file: f, echo: echo, node: node, done: make(chan struct{})}
	l.stored = stderr.Log{To: f, Limit: limit, Option: "--log-limit"}
	if info, err := f.Stat(); err == nil {
		l.stored.Size = info.Size()
	}
	return l, nil
}

// openTimes makes the log append the arrival times of its lines to a file in dir.
func (l *errorLog) openTimes(dir string) (err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	path := filepath.Join(dir, l.node+".txt")
	l.times, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err == nil {
		l.stored.Times = l.times
	}
	return err
}

// read copies stderr until it ends. It returns an error if the file could not be written.
func (l *errorLog) read(r io.Reader) error {
	defer close(l.done)
	defer l.times.Close() // it is not buffered
	// One more byte shows add that the line is too long.
	keep := func(have, more int) int { return min(more, echoLimit+1-have) }
	if rest := readLines(io.TeeReader(r, &l.stored), keep, l.add); len(rest) > 0 {
		l.add(rest)
	}
	l.stored.EndLine()
	if l.abandoned.Load() {
		l.stored.Note("here the node was killed, and its stderr stayed open; lines may be missing")
	}
	return cmp.Or(l.stored.Err, l.file.Close())
}

// add copies a line to the terminal, and keeps it for tail.
func (l *errorLog) add(line []byte) {
	line = bytes.TrimSuffix(line, []byte("\r"))
	if l.echo != nil {
		text := string(line)
		if len(text) > echoLimit {
			text = text[:echoLimit] + " (the line is cut here)"
		}
		_, _ = fmt.Fprintf(l.echo, "%s: %s\n", l.node, printable.Line(text))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last.Add(line)
}

// tail returns the last lines.
func (l *errorLog) tail() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last.Lines()
}

// quote returns the lines that an error shows.
func (l *errorLog) quote() evidence.Lines {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last.Quote()
}
