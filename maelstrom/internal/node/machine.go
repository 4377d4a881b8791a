package node

import (
	"io"

	"maelraft/internal/capture"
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
	storing.source = capture.Of(state)
	storing.source.Empty = &capture.EmptyCheck{New: func() capture.Machine { return s.New() }}
	storing.format2, _ = driver.Optional[session.Format2Inner[C, R]](state)
	if storing.hasDefaultDigest {
		s.Digest = digest[C]
	}
	limits := session.Limits{ResultBytes: maxResultBytes, RequireSeen: true}
	sessions, err := session.New[C, storedResult](storing, s.Digest, limits)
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
	m.noteChange()
	return result{write: write}
}

// Restore implements driver.StateMachine.
func (m *machine[C, R]) Restore(state []byte) error {
	defer m.noteChange()
	return m.Machine.Restore(state)
}

// RestoreStream implements driver.Streamer.
func (m *machine[C, R]) RestoreStream(r io.Reader) error {
	defer m.noteChange()
	return m.Machine.RestoreStream(r)
}

// noteChange follows each call that may have changed the state.
func (m *machine[C, R]) noteChange() {
	m.size.update()
	m.service.source.Empty.NoteChange()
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
	// skipping makes Apply return the result skipped, without a call of the Machine.
	skipping bool
	// format2 is the Machine, or nil if driver.Optional does not allow that.
	format2 session.Format2Inner[C, R]
	source  *capture.Source // of the Machine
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

// AdaptedSource implements capture.Adapter.
func (m *storingResults[C, R]) AdaptedSource() *capture.Source { return m.source }
