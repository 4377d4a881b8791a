package driver

import (
	"errors"
	"io"
	"testing"
	"time"

	"maelraft/internal/capture"
	"maelraft/raft"
)

// tally is a user's machine whose snapshot has as many bytes as its sum.
type tally struct {
	sum          int
	rejectsEmpty bool // after it has damaged its state
	restoreErr   error
	applied      int
	afterApply   func()
}

func (m *tally) Apply(_ raft.Index, n int) int {
	m.sum += n
	if m.applied++; m.afterApply != nil {
		m.afterApply()
	}
	return m.sum
}

func (m *tally) Query(int) int    { return m.sum }
func (m *tally) Snapshot() []byte { return make([]byte, m.sum) }

func (m *tally) Restore(state []byte) error {
	if m.sum = len(state); m.sum == 0 && m.rejectsEmpty {
		m.sum = 1000
		return io.ErrUnexpectedEOF
	}
	return m.restoreErr
}

// wrapper makes a machine one of ours. With a source, it wraps a user's machine.
type wrapper struct {
	*tally
	source *capture.Source
}

func (w wrapper) WrappedSource() *capture.Source { return w.source }

func (w wrapper) Snapshot() []byte {
	if w.source == nil {
		return w.tally.Snapshot()
	}
	state, err := w.source.Begin(false).Append(nil)
	if err != nil {
		panic(err)
	}
	return state
}

// asService wraps a machine as a node wraps a service, whose zero bytes are checked.
func asService(m *tally) wrapper {
	source := capture.Of(m)
	source.Empty = &capture.EmptyCheck{
		New: func() capture.Machine { return &tally{} }, StartsEmpty: true,
	}
	return wrapper{m, source}
}

// single is the replica of a cluster of one node.
type single struct {
	*Replica[int, int]
	t   *testing.T
	now time.Duration
}

func newSingle(t *testing.T, s Storage, m StateMachine[int, int]) *single {
	settings := raft.Settings{ID: "a", Members: []raft.NodeID{"a"}, SnapshotBytes: 16 << 10}
	r, err := NewReplica(settings, s, m, Codec[int]{}, 0)
	if err != nil {
		t.Fatal(err)
	}
	r.Send = func([]raft.Message) {}
	return &single{Replica: r, t: t}
}

// step lets a second pass, and carries out the batches.
func (s *single) step() error {
	s.now += time.Second
	s.Node.Tick(s.now)
	return s.Drain(func() time.Duration { return s.now })
}

func (s *single) commit(commands ...int) {
	s.t.Helper()
	for _, n := range commands {
		s.Propose(s.now, n, time.Hour, nil)
		if err := s.step(); err != nil {
			s.t.Fatal(err)
		}
	}
}

// snapshot makes a snapshot overdue.
func (s *single) snapshot() error {
	s.Node.RequestSnapshot()
	return s.step()
}

// drained returns a node that has applied three commands, and whose state has zero bytes.
func drained(t *testing.T, m *tally, hasSnapshot bool) *single {
	s := newSingle(t, &MemoryStorage{}, asService(m))
	if s.commit(3); hasSnapshot {
		if err := s.snapshot(); err != nil {
			t.Fatal(err)
		}
	}
	s.commit(-1, -2)
	return s
}

func TestStateIsRebuiltOnlyIfZeroBytesHaveDamagedIt(t *testing.T) {
	for name, c := range map[string]struct {
		rejects, hasSnapshot bool
		sum, applied         int
	}{
		"accepted":                {false, true, 0, 3},
		"rejected":                {true, true, 0, 3 + 2},
		"nothing to rebuild from": {true, false, 1000, 3},
	} {
		m := &tally{rejectsEmpty: c.rejects}
		err := drained(t, m, c.hasSnapshot).snapshot()
		if err != nil || m.sum != c.sum || m.applied != c.applied {
			t.Errorf("%s: the sum is %d after %d calls of Apply: %v", name, m.sum, m.applied, err)
		}
	}
}

func TestZeroBytesWaitUntilTheyAreOverdue(t *testing.T) {
	s := drained(t, &tally{}, false)
	s.Node.RequestCompaction()
	if err := s.step(); err != nil || s.Node.Status().Snapshot > 0 {
		t.Errorf("%+v, %v", s.Node.Status(), err)
	}
}

func TestFailedRebuildFailsTheNode(t *testing.T) {
	for want, fault := range map[error]func(*tally){
		ErrRestore: func(m *tally) { m.restoreErr = io.ErrNoProgress },
		ErrPanic:   func(m *tally) { m.afterApply = func() { panic("a bug") } },
	} {
		m := &tally{rejectsEmpty: true}
		s := drained(t, m, true)
		fault(m)
		if err := s.snapshot(); !errors.Is(err, want) || !s.Node.Status().Failed {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

// hesitant is a machine whose next capture must be repeated, as after a service has drained.
type hesitant struct {
	tally
	mustRepeat bool
}

func (h *hesitant) Snapshot() []byte {
	if h.mustRepeat {
		h.mustRepeat = false
		panic(capture.ErrRepeat)
	}
	return h.tally.Snapshot()
}

func TestCheckpointOfZeroBytesIsRepeated(t *testing.T) {
	m := &hesitant{tally{afterApply: func() { panic("a bug") }}, true}
	s := newSingle(t, &MemoryStorage{}, m)
	s.SkipEntries = []raft.Index{2}
	if s.commit(5); m.applied != 1 || m.sum != 0 {
		t.Errorf("the sum is %d after %d calls of Apply", m.sum, m.applied)
	}
}

func TestZeroBytesAreAMeasurement(t *testing.T) {
	m := &hesitant{}
	s := newSingle(t, &MemoryStorage{}, m)
	s.commit(10_000)
	if err := s.snapshot(); err != nil {
		t.Fatal(err)
	}
	s.commit(-10_000)
	m.mustRepeat, s.now = true, s.now+time.Minute
	if err := s.step(); err != nil || s.Node.Status().Snapshot != s.Executed() {
		t.Errorf("%+v, %v", s.Node.Status(), err)
	}
}

func TestRebuildEndsWithTheNode(t *testing.T) {
	m := &tally{rejectsEmpty: true}
	s := drained(t, m, true)
	m.afterApply = s.close
	if err := s.snapshot(); err != nil || m.applied != 3+1 {
		t.Errorf("%d calls of Apply: %v", m.applied, err)
	}
}

func TestOurMachineIsMeasuredWhileBusy(t *testing.T) {
	storage := &MemoryStorage{}
	s := newSingle(t, storage, &tally{})
	s.commit(10_000)
	if err := s.snapshot(); err != nil {
		t.Fatal(err)
	}
	s = newSingle(t, storage, wrapper{tally: &tally{}})
	s.commit(-9999, 0, 0)
	if saved, _ := storage.Load(); saved.Snapshot.Size() != 1 {
		t.Errorf("the snapshot has %d bytes", saved.Snapshot.Size())
	}
}
