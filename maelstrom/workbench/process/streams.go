package process

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/workbench/protocol"
)

const (
	// lineBudget is how many bytes of unfinished lines on stdout all nodes together may cost.
	lineBudget = 128 << 20
	// errLineLimit is how many bytes of a line on stderr are kept.
	errLineLimit = 64 << 10
	// readBatch is how many bytes of a stream are read at a time.
	readBatch = 64 << 10
	// tailLines is how many last lines of stderr are shown when a node is gone, as in Maelstrom.
	tailLines = 32
)

// budget is shared by the nodes of a cluster: a line that has no end must not take the memory that
// others need.
type budget struct{ used atomic.Int64 }

// take returns how many of so many bytes more there is room for.
func (b *budget) take(bytes int) int {
	over := min(max(int(b.used.Add(int64(bytes)))-lineBudget, 0), bytes)
	b.used.Add(-int64(over))
	return bytes - over
}

func (b *budget) give(bytes int) { b.used.Add(-int64(bytes)) }

// readLines splits r into lines, without their ends, and returns what follows the last one. Keep
// says how many of some bytes more of a long line are kept. A line that is cut is handled at once,
// for its end may never come.
func readLines(r io.Reader, keep func(have, more int) int, handle func(line []byte)) (rest []byte) {
	br := bufio.NewReaderSize(r, readBatch)
	var long []byte
	cut := false // the rest of the line is of no interest
	for {
		part, err := br.ReadSlice('\n')
		more := errors.Is(err, bufio.ErrBufferFull)
		if err != nil && !more {
			if cut {
				part = nil
			}
			return append(long, part...)
		}
		switch {
		case cut:
		case more || len(long) > 0:
			kept := keep(len(long), len(part))
			long = append(long, part[:kept]...)
			if cut = kept < len(part); cut || !more {
				handle(bytes.TrimSuffix(long, []byte("\n")))
				long = nil
			}
		default:
			handle(part[:len(part)-1])
		}
		cut = cut && more
	}
}

// readStdout hands each line to handle until stdout ends. Lines end as Java's readLine ends them:
// at \n, \r or both. What follows the last one is the rest of a process that died while it wrote,
// and is left out.
func readStdout(r io.Reader, b *budget, handle func(line []byte)) {
	taken := 0
	keep := func(_, more int) int {
		more = b.take(more)
		taken += more
		return more
	}
	readLines(r, keep, func(line []byte) {
		line = bytes.TrimSuffix(line, []byte("\r"))
		for part := range bytes.SplitSeq(line, []byte("\r")) {
			handle(part)
		}
		b.give(taken)
		taken = 0
	})
	b.give(taken)
}

// errorLog takes what a node prints on stderr.
type errorLog struct {
	file  *os.File
	limit int64     // bytes of the file
	echo  io.Writer // gets a copy, or nil
	node  string
	done  chan struct{} // closed when stderr has been read to its end

	mu      sync.Mutex
	written int64
	last    []string // lines
}

// openLog adds to the file of an earlier life of the node.
func openLog(node, path string, limit int64, echo io.Writer) (*errorLog, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	l := &errorLog{file: f, limit: limit, echo: echo, node: node, done: make(chan struct{})}
	if info, err := f.Stat(); err == nil {
		l.written = info.Size()
	}
	return l, nil
}

// read copies stderr until it ends.
func (l *errorLog) read(r io.Reader) {
	defer close(l.done)
	defer l.file.Close()
	keep := func(have, more int) int { return min(more, errLineLimit-have) }
	if rest := readLines(r, keep, l.add); len(rest) > 0 {
		l.add(rest)
	}
}

func (l *errorLog) add(line []byte) {
	line = bytes.TrimSuffix(line, []byte("\r"))
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.written <= l.limit {
		if l.written += int64(len(line)) + 1; l.written > l.limit {
			line = fmt.Appendf(nil, "(here the log reached its limit of %d bytes, --log-limit; the rest is missing)", l.limit)
		}
		_, _ = l.file.Write(append(line[:len(line):len(line)], '\n'))
	}
	if l.echo != nil {
		_, _ = fmt.Fprintf(l.echo, "%s: %s\n", l.node, plain.Line(string(line)))
	}
	if len(l.last) == tailLines {
		l.last = append(l.last[:0], l.last[1:]...)
	}
	l.last = append(l.last, protocol.Excerpt(line)) // for terminals, whatever the node prints
}

// tail returns the last lines.
func (l *errorLog) tail() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]string(nil), l.last...)
}
