package raft

import (
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
)

// longState is longer than the first window, with chunks of one byte.
var longState = strings.Repeat("a", 2*minChunks)

// newSnapshotSender returns the leader of term 3, and the chunks of its stored snapshot 3 that it
// first reads for n3.
func newSnapshotSender(t *testing.T, witnesses ...NodeID) (*drivenNode, []ChunkRead) {
	t.Helper()
	saved := committedLog()
	saved.Snapshot.Stored = textState{strings.NewReader(longState)}
	saved.Snapshot.Config.Witnesses = witnesses
	d := newDrivenLeader(t, Settings{ChunkBytes: 1}, saved)
	return d, d.step("n3", 3, core.AppendReply{PrevIndex: 6}).takeReads()
}

// takeReads returns the chunks that the next batch reads.
func (d *drivenNode) takeReads() []ChunkRead {
	if b := d.take(); b.Transfers != nil {
		return b.Transfers.Reads
	}
	return nil
}

// capture makes a request for a snapshot, and passes the node a state for its next batch.
func (d *drivenNode) capture(request func()) StoredState {
	request()
	s := *d.take().Capture
	s.Stored = textState{strings.NewReader(longState)}
	d.Captured(d.now, s)
	return s.Stored
}

func TestWitnessGetsNoChunksOfTheState(t *testing.T) {
	if _, reads := newSnapshotSender(t, "n3"); len(reads) > 0 {
		t.Errorf("the leader reads %d chunks", len(reads))
	}
}

func TestChunkReplyMustFitTheTransfer(t *testing.T) {
	for what, c := range map[string]struct {
		from  NodeID
		reply ChunkReply
		want  int64
	}{
		"progress":          {"n3", ChunkReply{3, 5}, 5},
		"a restart":         {"n3", ChunkReply{3, 0}, 0},
		"another node":      {"n1", ChunkReply{3, 5}, 2},
		"another snapshot":  {"n3", ChunkReply{2, 5}, 2},
		"a negative length": {"n3", ChunkReply{3, -1}, 2},
		"beyond the end":    {"n3", ChunkReply{3, len(longState) + 1}, 2},
	} {
		d, _ := newSnapshotSender(t)
		d.step("n3", 3, ChunkReply{3, 2}).step(c.from, 3, c.reply)
		if got := d.CatchUp().Transfers; len(got) != 1 || got[0].Received != c.want {
			t.Errorf("%s: got %+v, want %d bytes received", what, got, c.want)
		}
	}
}

// Replies without progress do not postpone a retransmission, and only progress reopens the window.
func TestLostChunkIsRepeatedDespiteReplies(t *testing.T) {
	d, reads := newSnapshotSender(t)
	for _, c := range reads {
		d.ChunkRead(d.now, c, []byte("a"))
	}
	d.now += time.Second
	pings := bodiesInBatch[ReadRequest](d.step("n3", 3, ChunkReply{3, 0}).take(), "n3")
	if len(pings) != 1 {
		t.Fatalf("the leader sends %d pings", len(pings))
	}
	reads = d.step("n3", 3, ReadReply{Round: pings[0].Round}).takeReads()
	if len(reads) != 1 || reads[0].Offset != 0 {
		t.Errorf("after the ping, the leader reads %+v", reads)
	}
	reads = d.step("n3", 3, ChunkReply{3, 5}).takeReads()
	if len(reads) != minChunks || reads[0].Offset != 5 {
		t.Errorf("after progress, the leader reads %+v", reads)
	}
}

// A transfer starts over when the log no longer continues its snapshot. What the disk then returns
// of the old snapshot must not pass for a chunk of the new one.
func TestLateReadOfAReplacedSnapshot(t *testing.T) {
	d, old := newSnapshotSender(t)
	newer := d.capture(d.RequestSnapshot)
	d.take()
	reads := d.takeReads()
	if len(reads) == 0 || reads[0].From != newer {
		t.Fatalf("the leader reads %+v", reads)
	}
	d.ChunkRead(d.now, old[0], []byte("o"))
	d.ChunkRead(d.now, reads[0], []byte("n"))
	got := bodiesInBatch[InstallSnapshot](d.take(), "n3")
	if len(got) != 1 || got[0].Index != 7 || string(got[0].Data) != "n" {
		t.Errorf("the leader sends %+v", got)
	}
}

// The caller closes the states that the node gives up, so the node must name all that it needs.
func TestStatesStayInUseUntilTheirTransferIsDropped(t *testing.T) {
	d, reads := newSnapshotSender(t)
	if got := d.DropOldTransfers(); len(got) > 0 {
		t.Error("the leader has given up its newest snapshot")
	}
	old, newer := reads[0].From, d.capture(d.RequestCompaction)
	check := func(when string, wantsOld bool) {
		t.Helper()
		states, _ := d.SnapshotsInUse()
		hasOld, hasNewer := slices.Contains(states, old), slices.Contains(states, newer)
		if hasOld != wantsOld || !hasNewer {
			t.Errorf("%s: the old state is in use: %t, the newer one: %t", when, hasOld, hasNewer)
		}
	}
	check("after the capture", true)
	d.take()
	check("once it is durable", true)
	if got := d.DropOldTransfers(); !slices.Equal(got, []StoredState{old}) {
		t.Errorf("the leader gives up %v", got)
	}
	check("without the transfer", false)
}

func TestSnapshotTransferEndsWithTheMembership(t *testing.T) {
	d, _ := newSnapshotSender(t)
	d.Change(d.now, Change{Kind: Remove, Nodes: []NodeID{"n3"}}, time.Minute)
	for len(d.View().Peers) == 2 && d.now < 5*time.Second {
		d.now += delay
		d.acknowledge("n1").take()
		d.Tick(d.now)
	}
	if peers := d.View().Peers; len(peers) != 1 {
		t.Fatalf("the node has %d peers", len(peers))
	}
	reads := d.step("n3", 3, ChunkReply{3, 5}).takeReads()
	if states, _ := d.SnapshotsInUse(); len(states) != 1 || len(reads) > 0 {
		t.Errorf("the leader uses %d states, and reads %d chunks", len(states), len(reads))
	}
}

func TestEmptyStateIsSentInOneChunk(t *testing.T) {
	d := newDrivenLeader(t, Settings{}, committedLog())
	b := d.step("n3", 3, core.AppendReply{PrevIndex: 6}).take()
	if got := bodiesInBatch[InstallSnapshot](b, "n3"); len(got) != 1 || got[0].Index != 3 {
		t.Errorf("the leader sends %+v", got)
	}
}
