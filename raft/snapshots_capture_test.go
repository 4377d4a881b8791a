package raft

import (
	"testing"
)

// newCapturingNode returns a follower, and the snapshot at index 2 that it has asked for.
func newCapturingNode(t *testing.T) (*solo, Snapshot) {
	t.Helper()
	s := soloFrom(t, Settings{SnapshotEntries: 2}, Saved{})
	b := s.extend(1, Entry{}, Entry{}).take()
	if b.Capture == nil {
		t.Fatal("the node has not asked for a capture")
	}
	return s, *b.Capture
}

func TestCaptureGivesWayToTheLeadersSnapshot(t *testing.T) {
	for what, c := range map[string]struct {
		received int // of two bytes
		offers   bool
		want     Index
	}{
		"being received": {1, false, 0},
		"being restored": {2, true, 0},
		"installed":      {2, false, 9},
	} {
		s, own := newCapturingNode(t)
		if c.offers {
			s.node.OfferSnapshots()
		}
		s.extend(1, Entry{}, Entry{}).stepIn(1, "n1", chunkOfState(9, "ab", 0, c.received))
		s.node.Captured(s.now, own)
		if b, got := s.take(), s.node.Status().Snapshot; got != c.want || b.Capture != nil {
			t.Errorf("%s: the node stores snapshot %d, and asks for %+v", what, got, b.Capture)
		}
	}
}

// A storage that got the same snapshot again would discard the entries after it.
func TestCaptureIsStoredOnce(t *testing.T) {
	s, own := newCapturingNode(t)
	for _, want := range []bool{true, false} {
		s.node.Captured(s.now, own)
		if isStored := s.take().Snapshot != nil; isStored != want {
			t.Errorf("the snapshot is stored: %t, want %t", isStored, want)
		}
	}
}

func TestNextCaptureWaitsUntilTheLastIsDurable(t *testing.T) {
	s, own := newCapturingNode(t)
	s.node.Captured(s.now, own)
	if b := s.extend(1, Entry{}, Entry{}).take(); b.Snapshot == nil || b.Capture != nil {
		t.Errorf("the first batch stores %+v, and asks for %+v", b.Snapshot, b.Capture)
	}
	if b := s.take(); b.Capture == nil || b.Capture.Index != 4 {
		t.Errorf("the second batch asks for %+v", b.Capture)
	}
}

// A long log keeps commands out only while a snapshot is being written. One that has failed may
// need a command that shrinks the state.
func TestFailedCaptureAdmitsCommands(t *testing.T) {
	s := soloFrom(t, Settings{SnapshotBytes: 100}, Saved{})
	s.extend(1, make([]Entry, 20)...).take()
	s.proposeBytes(1)
	if got := s.take().Outcomes; len(got) != 1 || got[0].Err != ErrOverloaded {
		t.Errorf("during the capture: %+v", got)
	}
	s.node.Captured(s.now, Snapshot{})
	s.proposeBytes(1)
	if got := s.take().Outcomes; len(got) > 0 {
		t.Errorf("after it has failed: %+v", got)
	}
}
