package driver_test

import (
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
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

func TestSpoolThatEndsAfterTheEntriesIsDiscarded(t *testing.T) {
	s := &spooler{}
	f := newStepped(t, following(0, true), s, &streamingCounter{})
	f.holdJobs()
	f.receive(snapshotAt(2, "42"))
	f.commit(40, 2)
	f.runJobs()
	f.commit(1)
	f.runJobs()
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

func TestReplacedSpoolsAreClosed(t *testing.T) {
	s := &spooler{}
	newStepped(t, following(0, true), s, &streamingCounter{}).receive(snapshotAt(5, "42"))
	f := newStepped(t, following(0, true), s, &streamingCounter{})
	restarted := f.Executed()
	f.receive(byteOf(snapshotAt(7, "43"), 0))
	f.receive(snapshotAt(9, "44"))
	if s.wantOpen(t, 1); restarted != 5 || f.Executed() != 9 {
		t.Errorf("Executed has gone from %d to %d", restarted, f.Executed())
	}
}

func TestChunkThatWasNotWrittenIsNotAcknowledged(t *testing.T) {
	s := &spooler{}
	s.noSpools.Store(true)
	f := newStepped(t, following(0, true), s, &streamingCounter{})
	f.receive(byteOf(snapshotAt(5, "42"), 0))
	s.wantOpen(t, 0)
	for _, reply := range bodiesOf[raft.ChunkReply](f.sent) {
		if reply.Received > 0 {
			t.Errorf("sent %+v", reply)
		}
	}
}

// spoolless is a storage that cannot start a spool.
type spoolless struct{ spooler }

func (*spoolless) Spool(raft.Snapshot) (raft.Spool, error) { return nil, errDisk }

func TestSpoolThatCannotStartFailsTheNode(t *testing.T) {
	f := newStepped(t, following(0, true), &spoolless{}, &streamingCounter{})
	wantError(t, "Drain", f.try(snapshotAt(5, "42")), driver.ErrStorage, errDisk)
}

func TestOwnSnapshotGivesWayToTheLog(t *testing.T) {
	s := &spooler{}
	s.tight.Store(true)
	f := newStepped(t, following(1, true), s, &streamingCounter{})
	f.commit(1)
	f.wantSnapshotAt(0)
	s.wantOpen(t, 0)
}

// Restore would accept the part that has been read.
func TestFailedReadOfASnapshotIsNotRestored(t *testing.T) {
	s, machine := &spooler{}, &ownRestore{&inner{}}
	s.broken.Store(true)
	f := newStepped(t, following(0, true), s, machine)
	wantError(t, "Drain", f.try(snapshotAt(5, "42")), driver.ErrRestore, errDisk)
}

// One batch finds the disk full, and asks for a chunk of the snapshot that gives way.
func TestOldSnapshotIsNotReadAfterItHasGivenWay(t *testing.T) {
	s, settings := &spooler{}, following(20, true)
	settings.NoThrift, settings.ChunkBytes = true, 1
	a := newStepped(t, settings, s, &streamingCounter{})
	settings.ID = "c"
	c := newStepped(t, settings, &spooler{}, &streamingCounter{})
	a.now, c.now = time.Minute, time.Minute
	a.Node.Tick(a.now)
	a.talkTo(c)
	a.Node.RequestSnapshot()
	a.receive()
	old := a.Node.Status().Snapshot
	a.receive(core.AppendReply{PrevIndex: old}) // b needs that snapshot
	for range settings.SnapshotEntries {
		a.Propose(a.now, 1, time.Hour, nil)
	}
	a.talkTo(c)
	s.wantOpen(t, 2)

	fillOnce(a, s, func() {})
	a.Propose(a.now, 1, time.Hour, nil)
	a.receive(raft.ChunkReply{Index: old, Received: 1})
	s.wantOpen(t, 1)
}

func TestUnfinishedSpoolIsNotInstalled(t *testing.T) {
	s := &faultyDisk{}
	s.fullIn.Store("Finish")
	f := newStepped(t, following(0, true), s, &streamingCounter{})
	f.receive(snapshotAt(5, "42"))
	f.wantSnapshotAt(0)
}

// Both writes would use the same spool.
func TestChunksOfTwoSnapshotsAreWrittenInTurn(t *testing.T) {
	f := newStepped(t, following(0, true), &spooler{}, &streamingCounter{})
	f.holdJobs()
	f.receive(snapshotAt(5, "42"))
	if f.receive(snapshotAt(7, "43")); len(f.jobs) != 1 {
		t.Errorf("%d jobs run at once", len(f.jobs))
	}
	f.runJobs()
	f.receive()
	f.wantSnapshotAt(7)
}
