package raft

import (
	"slices"
	"strings"
	"testing"

	"maelraft/raft/core"
)

// receiver is a follower that spools snapshots.
type receiver struct {
	*testing.T
	*Node
}

var threeVoters = Configuration{Voters: []NodeID{"n1", "n2", "n3"}}

func newReceiver(t *testing.T) receiver {
	n, err := New(Settings{ID: "n3", Members: threeVoters.Voters, Start: FirstStart}, Saved{}, 0)
	if err != nil {
		t.Fatal(err)
	}
	n.SpoolSnapshots()
	return receiver{t, n}
}

// step passes the node a message from the leader of a term, and returns the next batch.
func (r receiver) step(term Term, body any) Batch {
	m := core.Message{From: threeVoters.Voters[term-1], To: "n3", Term: term, Body: body}
	if err := r.Step(0, Message{Message: m}); err != nil {
		r.Fatal(err)
	}
	return r.take()
}

func (r receiver) take() Batch {
	b := r.Take(0)
	r.Saved(b)
	return b
}

// written reports that the write of a batch has succeeded, and returns the next batch.
func (r receiver) written(b Batch) Batch {
	r.ChunkWritten(0, *b.Transfers.Write, textState{strings.NewReader("abcdef")})
	return r.take()
}

type textState struct{ *strings.Reader }

func (textState) Close() error { return nil }

// part returns a chunk of a snapshot of six bytes at index 2.
func part(offset int, data string) InstallSnapshot {
	return InstallSnapshot{2, 1, threeVoters, 6, offset, []byte(data)}
}

// A chunk is acknowledged only once it is in the spool, so a slow disk slows the leader down. The
// snapshot is installed only once the spool is finished.
func TestSpooledChunksAreAcknowledgedWhenWritten(t *testing.T) {
	r := newReceiver(t)
	first := r.step(1, part(0, "ab"))
	r.step(1, part(4, "ef"))
	if b := r.step(1, part(2, "cd")); len(first.Messages) > 0 || !b.Empty() {
		t.Fatalf("before the first write has finished: %+v, then %+v", first.Messages, b)
	}
	second := r.written(first)
	w := second.Transfers.Write
	if second.Messages[0].Body != (ChunkReply{2, 2}) || w.Offset != 2 || len(w.Data) != 2 || !w.Last {
		t.Fatalf("replies %+v and writes %+v", second.Messages, w)
	}
	if b := r.written(second); b.Snapshot == nil || b.Snapshot.Size() != 6 || b.Snapshot.State != nil {
		t.Errorf("installs %+v", b.Snapshot)
	}
}

// The entries may arrive while the spool is being finished.
func TestSpooledSnapshotIsOvertaken(t *testing.T) {
	r := newReceiver(t)
	b := r.step(1, part(0, "abcdef"))
	r.step(1, core.AppendRequest{Entries: []Entry{{Index: 1, Term: 1}, {Index: 2, Term: 1}, {Index: 3, Term: 1}}})
	if b := r.written(b); b.Snapshot != nil || r.Status().Last != 3 {
		t.Errorf("installs %+v, and the log ends at %d", b.Snapshot, r.Status().Last)
	}
	if _, receiving := r.SnapshotsInUse(); receiving {
		t.Error("the transfer has not ended")
	}
}

// A write for one leader's snapshot does not count for the next leader's.
func TestSpoolOfAnEarlierLeader(t *testing.T) {
	r := newReceiver(t)
	old := r.step(1, part(0, "abc"))
	r.step(2, part(3, "DEF"))
	if b := r.written(old); !b.Empty() {
		t.Errorf("continues with %+v", b)
	}
}

func TestTransferStartsOverAfterAFailedWrite(t *testing.T) {
	r := newReceiver(t)
	r.written(r.step(1, part(0, "ab")))
	r.ChunkWritten(0, *r.step(1, part(2, "cd")).Transfers.Write, nil)
	if b := r.step(1, part(4, "ef")); len(b.Messages) != 1 || b.Messages[0].Body != (ChunkReply{2, 0}) {
		t.Errorf("replies %+v", b.Messages)
	}
}

func TestMaxStateBytes(t *testing.T) {
	for _, c := range []struct {
		setting, limit int64
		spools         bool
	}{{0, MaxStateBytes, false}, {0, 64 << 30, true}, {100, 100, false}, {1 << 40, 1 << 40, true}} {
		for size := c.limit; size <= c.limit+1 && size == int64(int(size)); size++ {
			n, _ := New(Settings{
				ID: "n3", Members: threeVoters.Voters, Start: FirstStart, MaxStateBytes: c.setting,
			}, Saved{}, 0)
			if c.spools {
				n.SpoolSnapshots()
			}
			chunk := part(0, "a")
			chunk.Size = int(size)
			err := n.Step(0, Message{From: "n1", To: "n3", Term: 1, Body: chunk})
			if (err == nil) != (size == c.limit) {
				t.Errorf("%+v: %d bytes: %v", c, size, err)
			}
		}
	}
}

func TestDuplicateChunkIsSpooledOnce(t *testing.T) {
	r := newReceiver(t)
	first := r.step(1, part(0, "ab"))
	if b := r.step(1, part(0, "ab")); b.Transfers != nil {
		t.Errorf("during the first write, the node writes %+v", b.Transfers.Write)
	}
	if b := r.written(first); b.Transfers != nil {
		t.Errorf("after the first write, the node writes %+v", b.Transfers.Write)
	}
}

func TestFailedNodeInstallsNoSpool(t *testing.T) {
	r := newReceiver(t)
	b := r.step(1, part(0, "abcdef"))
	r.Node.Fail()
	if r.written(b); r.Status().Applied != 0 {
		t.Errorf("the node claims to have applied entry %d", r.Status().Applied)
	}
}

// Entries that were committed while a spool was written stay, even if the snapshot disagrees.
func TestSpoolReplacesNoCommittedEntry(t *testing.T) {
	s := soloFrom(t, Settings{}, Saved{})
	s.node.SpoolSnapshots()
	write := s.stepIn(2, "n1", part(0, "abcdef")).take().Transfers.Write
	s.extend(2, Entry{}, Entry{})
	s.node.ChunkWritten(s.now, *write, textState{strings.NewReader("abcdef")})
	if b := s.take(); b.Snapshot != nil || len(b.Committed) != 2 {
		t.Errorf("the node installs %+v, and applies %+v", b.Snapshot, b.Committed)
	}
}

// The caller would otherwise close the spool from which the state machine is restoring.
func TestOfferedSpoolStaysInUse(t *testing.T) {
	r := newReceiver(t)
	r.OfferSnapshots()
	offer := r.written(r.step(1, part(0, "abcdef"))).Offer
	states, receiving := r.SnapshotsInUse()
	if receiving || !slices.Contains(states, offer.Stored) {
		t.Errorf("the node uses %v, and is receiving: %t", states, receiving)
	}
}
