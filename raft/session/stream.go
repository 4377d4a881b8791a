package session

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"

	"maelraft/internal/base/capture"
	"maelraft/raft/driver"
)

var _ driver.Streamer = (*Machine[int, int])(nil)

// CaptureStream implements driver.Streamer. If the wrapped machine is not a Streamer, its snapshot
// is whole in memory while it is written.
//
// The length of that snapshot precedes it. So the stream of a wrapped Streamer passes through a
// temporary file, unless it is small or that of a kv.Store. Meanwhile w gets empty writes, so it
// should be buffered.
func (m *Machine[C, R]) CaptureStream() func(w io.Writer) error {
	inner, measure := m.source.BeginSized()
	sessions := m.captureSessions()
	return func(w io.Writer) error {
		length, err := measure(w)
		if err != nil {
			return err
		}
		out := &capture.Writer{To: w}
		_, _ = out.Write(binary.AppendUvarint(sessions(), uint64(length))) // out repeats the error
		return inner.Write(out)
	}
}

// RestoreStream implements driver.Streamer. It accepts what Restore accepts.
func (m *Machine[C, R]) RestoreStream(r io.Reader) error {
	from := bufio.NewReader(r)
	return m.restore(from, func(length uint64) error {
		rest := &remainder{from, length}
		if m.source.Streamer() != nil {
			return m.source.RestoreStream(rest)
		}
		state, err := io.ReadAll(rest)
		if err != nil {
			return err
		}
		return m.source.Restore(state)
	})
}

// remainder reads the rest of a stream, and fails unless that has the expected length.
type remainder struct {
	from io.Reader
	left uint64
}

func (r *remainder) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	isTooLong := uint64(n) > r.left
	endsEarly := errors.Is(err, io.EOF) && uint64(n) < r.left
	if isTooLong || endsEarly {
		r.from = failing{}
		return 0, errMalformed
	}
	r.left -= uint64(n)
	return n, err
}

// failing is a stream that has turned out to be malformed.
type failing struct{}

func (failing) Read([]byte) (int, error) { return 0, errMalformed }
