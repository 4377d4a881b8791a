package driver_test

import (
	"testing"

	"maelraft/raft"
)

// fillOnce makes the next write of the log wait for space, and calls meanwhile during that wait.
func fillOnce(f *stepped, s *spooler, meanwhile func()) {
	s.full.Store(true)
	f.WaitForRoom = func(_ error, write func() error) error {
		meanwhile()
		s.full.Store(false)
		return write()
	}
}

func (s *spooler) wantOpen(t *testing.T, want int32) {
	t.Helper()
	if got := s.open.Load(); got != want || s.started.Load() == 0 {
		t.Errorf("%d of %d spools are open, want %d", got, s.started.Load(), want)
	}
}

func TestSpoolThatEndsOnAFullDiskIsDiscarded(t *testing.T) {
	s := &spooler{}
	f := newStepped(t, following(2, true), s, &streamingCounter{})
	f.holdJobs()
	f.commit(1, 1)
	fillOnce(f, s, f.runJobs)
	f.commit(1)
	s.wantOpen(t, 0)
	f.wantSnapshotAt(0)
}

func TestTransferStartsOverAfterItsSpoolHasGivenWay(t *testing.T) {
	s, snapshot := &spooler{}, snapshotAt(5, "42")
	f := newStepped(t, following(0, true), s, &streamingCounter{})
	f.receive(byteOf(snapshot, 0))
	fillOnce(f, s, func() {})
	f.commit(1)
	f.receive(byteOf(snapshot, 1))
	f.wantSnapshotAt(0)

	f.receive(byteOf(snapshot, 0))
	f.receive(byteOf(snapshot, 1))
	if f.wantSnapshotAt(5); f.Machine.Query(0) != 42 {
		t.Errorf("the state is %d", f.Machine.Query(0))
	}
}

// The node has discarded its log by then, so that spool is the only copy of its state.
func TestLeadersSnapshotOutlastsAFullDisk(t *testing.T) {
	s := &spooler{}
	f := newStepped(t, following(0, true), s, &streamingCounter{})
	f.commit(1)
	f.idle(2) // the node stores its commit index
	fillOnce(f, s, func() {})
	f.receive(snapshotAt(5, "42"))
	f.wantSnapshotAt(5)
	s.wantOpen(t, 1)
}

func TestSpoolIsDiscardedWhenTheEntriesArrive(t *testing.T) {
	s := &spooler{}
	f := newStepped(t, following(0, true), s, &streamingCounter{})
	f.receive(byteOf(snapshotAt(2, "42"), 0))
	s.wantOpen(t, 1)
	f.commit(40, 2)
	s.wantOpen(t, 0)
}

// A witness's snapshot has no state, and therefore no spool.
func TestSnapshotWithoutASpoolFreesTheOldOne(t *testing.T) {
	s, empty := &spooler{}, snapshotAt(9, "")
	empty.Config.Witnesses = []raft.NodeID{"a"}
	f := newStepped(t, following(0, true), s, &streamingCounter{})
	f.receive(snapshotAt(5, "42"))
	f.receive(empty)
	f.wantSnapshotAt(9)
	s.wantOpen(t, 0)
}
