package node

import (
	"encoding/json"
	"errors"
	"strings"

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
	query func(C) backend.Reply
	size  *stateSize
}

// result is what the driver returns for a write or a read. It shares no mutable memory with the
// service's state machine, which goes on to the next command.
type result struct {
	write session.Result[storedResult]
	read  backend.Reply
}

func newMachine[C, R any](
	s service.Service[C, R], reply func(C, R) backend.Reply,
) (*machine[C, R], error) {
	state := s.New()
	var inner session.Inner[C, storedResult] = storingResults[C, R]{state}
	if streamer, ok := state.(driver.Streamer); ok {
		inner = streaming[C, R]{storingResults[C, R]{state}, streamer}
	}
	sessions, err := session.New(inner, s.Digest, session.Limits{ResultBytes: maxResultBytes})
	query := func(op C) backend.Reply { return reply(op, state.Query(op)) }
	size := &stateSize{}
	size.watch(state)
	return &machine[C, R]{sessions, query, size}, err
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
type storingResults[C, R any] struct{ service.Machine[C, R] }

// Apply implements session.Inner.
func (m storingResults[C, R]) Apply(op C) storedResult { return store(m.Machine.Apply(op)) }

// Query implements session.Inner.
func (m storingResults[C, R]) Query(op C) storedResult { return store(m.Machine.Query(op)) }

// ApplyFormat2 implements session.Format2Inner, for a log that release d6e2edc began.
func (m storingResults[C, R]) ApplyFormat2(op C) storedResult {
	if old, ok := m.Machine.(session.Format2Inner[C, R]); ok {
		return store(old.ApplyFormat2(op))
	}
	return m.Apply(op)
}

// DigestFormat2 implements session.Format2Inner.
func (m storingResults[C, R]) DigestFormat2(op C) uint64 {
	if old, ok := m.Machine.(session.Format2Inner[C, R]); ok {
		return old.DigestFormat2(op)
	}
	return 0
}

// Capture implements driver.Capturer, in the background if the service's machine can.
func (m storingResults[C, R]) Capture() func(to []byte) []byte {
	if c, ok := m.Machine.(driver.Capturer); ok {
		return c.Capture()
	}
	state := m.Snapshot()
	return func(to []byte) []byte { return append(to, state...) }
}

// streaming is storingResults for a service's machine that streams its snapshots.
type streaming[C, R any] struct {
	storingResults[C, R]
	driver.Streamer
}

// storedResult is the JSON of a result, exactly as json.Marshal writes it into a snapshot.
type storedResult string

// unencodable begins the stored form of a result that cannot be marshalled.
const unencodable = `{"maelraft: unencodable result":`

func store(result any) storedResult {
	text, err := json.Marshal(result)
	if err != nil {
		reason, _ := json.Marshal(err.Error())
		return storedResult(unencodable + string(reason) + "}")
	}
	return storedResult(text)
}

func (s storedResult) load(result any) error {
	if reason, failed := strings.CutPrefix(string(s), unencodable); failed {
		return errors.New(strings.TrimSuffix(reason, "}"))
	}
	return json.Unmarshal([]byte(s), result)
}

// Size implements session.Sizer.
func (s storedResult) Size() int { return len(s) }

func (s storedResult) MarshalJSON() ([]byte, error) { return []byte(s), nil }

func (s *storedResult) UnmarshalJSON(text []byte) error {
	*s = storedResult(text)
	return nil
}
