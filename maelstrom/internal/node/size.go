package node

import (
	"io"
	"sync/atomic"

	"maelraft/maelstrom/service"
)

// stateSize publishes the size of a service.Sized machine. Only the goroutine that runs the machine
// may call it, so that goroutine copies the figures after each change.
type stateSize struct {
	machine      service.Sized // nil if the service does not report a size
	bytes, limit atomic.Int64
}

// watch starts to follow a machine that is not running yet, if it is Sized.
func (s *stateSize) watch(machine any) {
	s.machine, _ = machine.(service.Sized)
	s.update()
}

// update must be called by the goroutine that has changed the state.
func (s *stateSize) update() {
	if s.machine != nil {
		s.bytes.Store(s.machine.Charged())
		s.limit.Store(s.machine.Limit())
	}
}

// load returns the latest figures, or nil if the service has none.
func (s *stateSize) load() (bytes, limit *int64) {
	if s.machine == nil {
		return nil, nil
	}
	b, l := s.bytes.Load(), s.limit.Load()
	return &b, &l
}

// Restore implements driver.StateMachine.
func (m *machine[C, R]) Restore(state []byte) error {
	defer m.size.update()
	return m.Machine.Restore(state)
}

// RestoreStream implements driver.Streamer.
func (m *machine[C, R]) RestoreStream(r io.Reader) error {
	defer m.size.update()
	return m.Machine.RestoreStream(r)
}
