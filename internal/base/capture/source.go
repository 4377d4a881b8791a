// Package capture is the one place that captures the state of a state machine, for snapshots,
// backups, hashes and measurements. It gives a user's machine three guarantees:
//
//   - At most one capture is alive at a time, so the machine may reuse a buffer. A capture is alive
//     from the call of Capture or CaptureStream until its function has returned.
//   - The bytes that the machine returns are copied at once, so it may return its own slice.
//   - A panic fails only that capture.
//
// A [Source] begins a capture, and its [State] writes the bytes. methods.go decides whether the
// machine is stored as JSON, and loss.go has the two rules for one that stores itself. spill.go
// keeps a stream that cannot be written yet, and spills.go has it give way to the log and the
// snapshots.
package capture

import (
	"bytes"
	"io"
	"sync/atomic"
	"time"

	"maelraft/internal/base/optional"
)

// Capturer is driver.Capturer.
type Capturer interface {
	Capture() func(to []byte) []byte
}

// Streamer is driver.Streamer.
type Streamer interface {
	CaptureStream() func(w io.Writer) error
	RestoreStream(r io.Reader) error
}

// Ours is a machine of this module. Its captures may overlap, and their bytes need no copy.
type Ours interface {
	// WrappedSource returns the Source of the machine that this one wraps, or nil if there is none.
	WrappedSource() *Source
}

// Adapter is a machine that has no state but that of another.
type Adapter interface {
	// AdaptedSource returns the Source of that other machine.
	AdaptedSource() *Source
}

// Source captures the state of one machine. Its fields must be set before the first capture, and
// the machine captured and restored only where its own methods may be called.
type Source struct {
	// Spills keep the large streams that cannot be written yet.
	Spills Spills
	// Stopping, once it is closed, interrupts a stream that is being detached. It may be nil.
	Stopping <-chan struct{}

	machine  Snapshotter
	capturer Capturer // nil unless package optional allows it, like streamer
	streamer Streamer
	isOurs   bool
	wrapped  *Source

	omission   *omission // nil if that rule cannot apply
	hasApplied bool

	alive   atomic.Pointer[State] // nil if the machine is ours
	blocked atomic.Int64          // see Blocked
}

// Of returns a Source for a machine, which must be unused and have no other. It fails as
// SnapshotterOf does.
func Of(m any) (*Source, error) {
	if adapter, ok := m.(Adapter); ok {
		return adapter.AdaptedSource(), nil
	}
	methods, err := SnapshotterOf(m)
	if err != nil {
		return nil, err
	}
	s := &Source{machine: methods}
	s.capturer, _ = optional.As[Capturer](m)
	s.streamer, _ = optional.As[Streamer](m)
	if ours, ok := optional.As[Ours](m); ok {
		s.isOurs = true
		s.wrapped = ours.WrappedSource()
	} else {
		s.omission = omissionOf(m)
	}
	return s, nil
}

// NoteApply precedes each call of the machine's Apply.
func (s *Source) NoteApply() { s.hasApplied = true }

// Innermost returns the Source of the machine inside all of our wrappers.
func (s *Source) Innermost() *Source {
	if s.wrapped != nil {
		return s.wrapped.Innermost()
	}
	return s
}

// Streamer returns the machine if its streaming methods may be used, or else nil.
func (s *Source) Streamer() Streamer { return s.streamer }

// IsOurs reports whether a capture runs no code of a user.
func (s *Source) IsOurs() bool { return s.Innermost().isOurs }

// IsCanonical reports whether equal states are known to give equal bytes.
func (s *Source) IsCanonical() bool {
	stored, isJSON := s.Innermost().machine.(asJSON)
	return s.IsOurs() || isJSON && stored.IsCanonical()
}

// IsExclusive reports whether a capture has to wait until the previous one has been serialized.
func (s *Source) IsExclusive() bool {
	s = s.Innermost()
	return !s.isOurs && (s.capturer != nil || s.streamer != nil)
}

// Alive returns the capture for which Begin would wait, or nil.
func (s *Source) Alive() *State { return s.Innermost().alive.Load() }

// Blocked returns for how long the last Begin has called the machine, or 0 if there was none.
func (s *Source) Blocked() time.Duration { return time.Duration(s.blocked.Load()) }

// Begin captures the current state, with the methods of a Streamer only if mayStream is set. It
// first ends a capture that is alive, which may take long: a caller that can come back later checks
// Alive.
func (s *Source) Begin(mayStream bool) *State {
	return s.begin(func(c *State) {
		switch {
		case mayStream && s.streamer != nil:
			c.setStream(s.streamer.CaptureStream())
			if c.err == nil {
				c.stream = s.omission.checking(c.stream, c.hasApplied)
			}
		case s.capturer != nil:
			if c.appendTo = s.capturer.Capture(); c.appendTo == nil {
				c.err = errNoFunction
			}
		default:
			c.bytes = bytes.Clone(s.machine.Snapshot())
			c.err = s.check(c.bytes)
		}
	})
}

// check returns an error if a snapshot of the current state breaks a rule of loss.go.
func (s *Source) check(snapshot []byte) error {
	if snapshot == nil {
		return errNil
	}
	return s.omission.check(snapshot, s.hasApplied)
}

// BeginSized is Begin with streaming, for a caller that writes the size before the bytes. The
// function measure returns that size, and gives up when an empty write to w fails.
func (s *Source) BeginSized() (c *State, measure func(w io.Writer) (int64, error)) {
	c = s.Begin(true)
	if !s.IsOurs() || s.streamer == nil {
		return c, c.keepAndMeasure
	}
	twin := s.Begin(true) // it has the same bytes, so the state need not be kept
	return c, func(w io.Writer) (int64, error) {
		counted := &Writer{To: probing{io.Discard, w}}
		err := twin.Write(counted)
		return counted.Bytes, err
	}
}

// BeginWith is Begin with another function in place of the machine's CaptureStream.
func (s *Source) BeginWith(captureStream func() func(io.Writer) error) *State {
	return s.begin(func(c *State) { c.setStream(captureStream()) })
}

func (s *Source) begin(callMachine func(*State)) *State {
	if previous := s.alive.Load(); previous != nil {
		previous.Detach()
	}
	c := &State{source: s, isOurs: s.isOurs, hasApplied: s.hasApplied, ended: make(chan struct{})}
	start := time.Now()
	if err := try(func() { callMachine(c) }); err != nil {
		c.err = err
	}
	s.blocked.Store(int64(time.Since(start)))
	if !s.isOurs && (c.stream != nil || c.appendTo != nil) {
		s.alive.Store(c)
	}
	return c
}
