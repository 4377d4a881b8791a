package session

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"maelraft/raft/driver"
)

var _ driver.Streamer = (*Machine[int, int])(nil)

// CaptureStream implements driver.Streamer. If the wrapped machine is not a Streamer, its snapshot
// is whole in memory while it is written.
//
// The length of that snapshot precedes it. So a wrapped Streamer is captured twice in a row, and
// the first capture is written only to count its bytes. Meanwhile w gets empty writes, so it
// should be buffered.
func (m *Machine[C, R]) CaptureStream() func(w io.Writer) error {
	if m.streamer == nil {
		captured := m.capture()
		return func(w io.Writer) error {
			state, err := captured(nil)
			if err == nil {
				_, err = w.Write(state)
			}
			return err
		}
	}
	measure, write := m.streamer.CaptureStream(), m.streamer.CaptureStream()
	old, forgotten, answers := m.old.prefix(), m.forgotten, m.answers()
	floors := maps.Clone(m.floors)
	return func(w io.Writer) error {
		measured, written := &counter{to: discarder{w}}, &counter{to: w}
		if err := measure(measured); err != nil {
			return err
		}
		if err := m.checkLength(measured.bytes); err != nil {
			return err
		}
		head := slices.Concat(floors.prefix(), old, encode(forgotten, answers),
			binary.AppendUvarint(nil, measured.bytes))
		if _, err := w.Write(head); err != nil {
			return err
		}
		if err := write(written); err != nil {
			return err
		}
		if written.bytes != measured.bytes {
			return fmt.Errorf("session: the wrapped machine wrote one state as %d and as %d bytes",
				measured.bytes, written.bytes)
		}
		return nil
	}
}

// counter counts the bytes that pass through it.
type counter struct {
	to    io.Writer
	bytes uint64
}

func (c *counter) Write(p []byte) (int, error) {
	n, err := c.to.Write(p)
	c.bytes += uint64(n)
	return n, err
}

// discarder is io.Discard, but fails when an empty write to another writer does. That is how the
// driver's Stop interrupts the counting.
type discarder struct{ probed io.Writer }

func (d discarder) Write(p []byte) (int, error) {
	if _, err := d.probed.Write(nil); err != nil {
		return 0, err
	}
	return len(p), nil
}

// RestoreStream implements driver.Streamer. It accepts what Restore accepts.
func (m *Machine[C, R]) RestoreStream(r io.Reader) error {
	from := bufio.NewReader(r)
	return m.restore(from, func(length uint64) error {
		rest := &remainder{from, length}
		if m.streamer != nil {
			return m.streamer.RestoreStream(rest)
		}
		state, err := io.ReadAll(rest)
		if err != nil {
			return err
		}
		return m.inner.Restore(state)
	})
}

// remainder reads the rest of a stream, and fails unless that has the expected length.
type remainder struct {
	from io.Reader
	left uint64
}

func (r *remainder) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if uint64(n) > r.left || errors.Is(err, io.EOF) && uint64(n) < r.left {
		r.from = failing{}
		return 0, errMalformed
	}
	r.left -= uint64(n)
	return n, err
}

// failing is a stream that has turned out to be malformed.
type failing struct{}

func (failing) Read([]byte) (int, error) { return 0, errMalformed }
