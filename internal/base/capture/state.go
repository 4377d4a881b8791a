package capture

import (
	"bytes"
	"errors"
	"io"
	"sync/atomic"
)

var (
	errNoFunction = errors.New("the capture has returned a nil function")
	// errExited stays the error of a capture whose function calls runtime.Goexit.
	errExited = errors.New("the function of the capture has not returned")
)

// State is a captured state. One goroutine reads it once, with Append or Write. Any other may call
// Detach and Ended.
type State struct {
	source     *Source
	isOurs     bool
	hasApplied bool // the machine had applied a command

	// The first goroutine to claim the capture calls the machine's function, and then closes ended.
	// The others use the fields below only after that.
	claimed atomic.Bool
	ended   chan struct{}

	// One of these has the state: a function of the machine, or a copy.
	stream   func(io.Writer) error
	appendTo func([]byte) []byte
	spill    *spill
	bytes    []byte
	err      error
}

func (c *State) setStream(stream func(io.Writer) error) {
	c.stream = stream
	if stream == nil {
		c.err = errNoFunction
	}
}

// Err returns the error of a capture that has failed at once. It must be called right after Begin.
// The other methods repeat that error.
func (c *State) Err() error { return c.err }

// Ended is closed when a capture that Source.Alive has returned is no longer alive.
func (c *State) Ended() <-chan struct{} { return c.ended }

// claim calls serialize unless the capture has been claimed, and reports whether it did. In both
// cases the capture has ended afterward.
func (c *State) claim(serialize func()) bool {
	if c.claimed.Swap(true) {
		<-c.ended
		return false
	}
	defer close(c.ended)
	defer c.source.alive.CompareAndSwap(c, nil)
	serialize()
	return true
}

// Detach ends the capture: it waits for a reader that has begun, or else copies the state for it.
func (c *State) Detach() {
	c.claim(func() { c.keep(Stoppable(io.Discard, c.source.Stopping)) })
}

// keepAndMeasure detaches the capture, and returns the number of its bytes.
func (c *State) keepAndMeasure(probed io.Writer) (int64, error) {
	c.claim(func() { c.keep(probed) })
	if c.spill != nil {
		return c.spill.size.Load(), c.err
	}
	return int64(len(c.bytes)), c.err
}

// keep replaces the machine's function by a copy of its bytes.
func (c *State) keep(probed io.Writer) {
	stream, appendTo := c.stream, c.appendTo
	c.stream, c.appendTo = nil, nil
	switch {
	case stream != nil:
		c.spill, c.err = c.source.Spills.begin(), errExited
		if c.err = (&Writer{To: probing{c.spill, probed}}).receive(stream); c.err != nil {
			c.spill.close()
		}
	case appendTo != nil:
		c.err = errExited
		c.bytes, c.err = c.callAppend(appendTo, nil)
	}
}

// Append appends a state that was captured without streaming. The caller owns the result.
func (c *State) Append(to []byte) (state []byte, err error) {
	read := func() {
		switch {
		case c.err != nil:
			err = c.err
		case c.appendTo != nil:
			state, err = c.callAppend(c.appendTo, to)
		case to == nil:
			state = c.bytes
		default:
			state = append(to, c.bytes...)
		}
	}
	if !c.claim(read) {
		read()
	}
	return state, err
}

// Write writes the state. Its error is w.Err, or else that of the machine.
func (c *State) Write(w *Writer) (err error) {
	var isWritten bool
	c.claim(func() {
		if isWritten = c.stream != nil; isWritten {
			err = w.receive(c.stream)
		} else {
			c.keep(w)
		}
	})
	switch {
	case isWritten:
	case c.err != nil:
		err = c.err
	case c.spill != nil:
		err = c.spill.drain(w)
	default:
		_, err = w.Write(c.bytes)
	}
	return err
}

// IsEmpty reports whether the machine gives no bytes. It stops a stream at its first.
func (c *State) IsEmpty() bool {
	err := c.Write(&Writer{To: noRoom{}})
	return err == nil || err == errNil
}

// noRoom is a writer that fails at the first byte.
type noRoom struct{}

func (noRoom) Write(b []byte) (int, error) {
	if len(b) > 0 {
		return 0, io.ErrShortWrite
	}
	return 0, nil
}

func (c *State) callAppend(appendTo func([]byte) []byte, to []byte) (state []byte, err error) {
	if to == nil {
		to = []byte{} // so that an empty state does not give nil
	}
	if err := try(func() { state = appendTo(to) }); err != nil {
		return nil, err
	}
	if state == nil {
		return nil, errNil
	}
	if !c.isOurs {
		state = bytes.Clone(state) // the next capture may reuse it
	}
	return state, c.source.omission.check(state[min(len(to), len(state)):], c.hasApplied)
}
