package node

import (
	"io"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// maxResultBytes limits the results that sessions keep for retries. It decides which results are
// forgotten, so it is part of the replicated state and must not change.
const maxResultBytes = 64 << 20

// machine is the state machine that the driver runs: the service's own, inside client sessions.
type machine[C, R any] struct {
	*session.Machine[C, storedResult]
	service *storingResults[C, R] // what the sessions call
	query   func(C) backend.Reply
	size    *stateSize
}

// result is what the driver returns for a write or a read. It shares no mutable memory with the
// service's state machine, which goes on to the next command.
type result struct {
	write session.Result[storedResult]
	read  backend.Reply
}

func newMachine[C, R any](
	s service.Service[C, R], reply func(C, R) backend.Reply, store func(R) storedResult,
) (*machine[C, R], error) {
	state := s.New()
	storing := &storingResults[C, R]{Machine: state, store: store}
	storing.hasDefaultDigest = s.Digest == nil
	storing.capturer, _ = driver.Optional[driver.Capturer](state)
	storing.format2, _ = driver.Optional[session.Format2Inner[C, R]](state)
	if storing.hasDefaultDigest {
		s.Digest = digest[C]
	}
	var inner session.Inner[C, storedResult] = storing
	if streamer, ok := driver.Optional[driver.Streamer](state); ok {
		inner = streaming[C, R]{storing, streamer}
	}
	limits := session.Limits{ResultBytes: maxResultBytes, RequireSeen: true}
	sessions, err := session.New(inner, s.Digest, limits)
	query := func(op C) backend.Reply { return reply(op, state.Query(op)) }
	size := &stateSize{}
	size.watch(state)
	return &machine[C, R]{sessions, storing, query, size}, err
}

// Apply implements driver.StateMachine.
func (m *machine[C, R]) Apply(index raft.Index, c session.Command[C]) result {
	if isBarrier(c) {
		return result{}
	}
	write := m.Machine.Apply(index, c)
	m.size.update()
	return result{write: write}
}

// Skip implements driver.Skipper. The sessions then answer each retry of the command, also one that
// is already in the log.
func (m *machine[C, R]) Skip(index raft.Index, c session.Command[C]) result {
	m.service.skipping = true
	defer func() { m.service.skipping = false }()
	return m.Apply(index, c)
}

// Known implements driver.Rememberer.
func (m *machine[C, R]) Known(c session.Command[C]) (result, bool) {
	write, known := m.Machine.Known(c)
	return result{write: write}, known
}

// Query implements driver.StateMachine.
func (m *machine[C, R]) Query(c session.Command[C]) result {
	if isBarrier(c) {
		return result{read: backend.OK("", nil)}
	}
	return result{read: m.query(c.Op)}
}

// isBarrier reports whether a command is the empty one, which the service never sees.
func isBarrier[C any](c session.Command[C]) bool { return c.Client == "" }

// storingResults gives sessions the JSON of each result in place of the result itself, which may
// be a slice or a map that the state machine changes later.
type storingResults[C, R any] struct {
	service.Machine[C, R]
	store            func(R) storedResult
	hasDefaultDigest bool
	skipping         bool // Apply returns the result skipped, and does not call the Machine
	// These are the Machine, or nil if driver.Optional does not allow that.
	capturer driver.Capturer
	format2  session.Format2Inner[C, R]
}

// HadDigest implements session.DigestMatcher.
func (m *storingResults[C, R]) HadDigest(op C, stored uint64) bool {
	return m.hasDefaultDigest && hadDigest(op, stored)
}

// Apply implements session.Inner.
func (m *storingResults[C, R]) Apply(op C) storedResult {
	if m.skipping {
		return skipped
	}
	return m.store(m.Machine.Apply(op))
}

// Query implements session.Inner.
func (m *storingResults[C, R]) Query(op C) storedResult { return m.store(m.Machine.Query(op)) }

// ApplyFormat2 implements session.Format2Inner, for a log that release 1 began.
func (m *storingResults[C, R]) ApplyFormat2(op C) storedResult {
	if m.format2 != nil {
		return m.store(m.format2.ApplyFormat2(op))
	}
	return m.Apply(op)
}

// DigestFormat2 implements session.Format2Inner.
func (m *storingResults[C, R]) DigestFormat2(op C) uint64 {
	if old, ok := m.Machine.(session.Format2Inner[C, R]); ok {
		return old.DigestFormat2(op)
	}
	return 0
}

// Capture implements driver.Capturer, in the background if the service's machine can.
func (m *storingResults[C, R]) Capture() func(to []byte) []byte {
	if m.capturer != nil {
		return m.capturer.Capture()
	}
	state := m.Snapshot()
	return func(to []byte) []byte { return append(to, state...) }
}

// streaming is storingResults for a service's machine that streams its snapshots.
type streaming[C, R any] struct {
	*storingResults[C, R]
	streamer driver.Streamer // not embedded, or driver.Optional would refuse its methods
}

// CaptureStream implements driver.Streamer.
func (m streaming[C, R]) CaptureStream() func(io.Writer) error { return m.streamer.CaptureStream() }

// RestoreStream implements driver.Streamer.
func (m streaming[C, R]) RestoreStream(r io.Reader) error { return m.streamer.RestoreStream(r) }
