package process

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"sync/atomic"
)

const (
	// lineBudget limits the memory for unterminated stdout lines of all nodes together, in bytes.
	lineBudget = 128 << 20
	// readBatch is how many bytes of a stream are read at a time.
	readBatch = 64 << 10
)

// budget is the part of lineBudget in use. It keeps lines that never end from exhausting the
// bench's memory.
type budget struct{ used atomic.Int64 }

// take reserves up to the given number of bytes, and returns how many it reserved.
func (b *budget) take(bytes int) int {
	over := min(max(int(b.used.Add(int64(bytes)))-lineBudget, 0), bytes)
	b.used.Add(-int64(over))
	return bytes - over
}

func (b *budget) release(bytes int) { b.used.Add(-int64(bytes)) }

// readLines calls handle for each line of r, without its newline, and returns what follows the last
// newline. For a line longer than the buffer, keep returns how many of the next bytes to retain. A
// truncated line is handled at once, because its end may never come.
func readLines(r io.Reader, keep func(have, more int) int, handle func(line []byte)) (rest []byte) {
	br := bufio.NewReaderSize(r, readBatch)
	var long []byte
	cut := false // skip the rest of the current line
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

// readStdout calls handle for each line until EOF. As in Java's readLine, a line ends at \n, \r or
// \r\n. It drops an unterminated last line, which comes from a process that died while writing.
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
		b.release(taken)
		taken = 0
	})
	b.release(taken)
}
