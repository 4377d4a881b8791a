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
func newSnapshotSender(t *testing.T, witnesses ...NodeID) (*solo, []ChunkRead) {
	t.Helper()
	saved := committedLog()
	saved.Snapshot.Stored = textState{strings.NewReader(longState)}
	saved.Snapshot.Config.Witnesses = witnesses
	s := soloLeaderFrom(t, Settings{ChunkBytes: 1}, saved)
	return s, s.stepIn(3, "n3", core.AppendReply{PrevIndex: 6}).takeReads()
}

// takeReads returns the chunks that the next batch reads.
func (s *solo) takeReads() []ChunkRead {
	if b := s.take(); b.Transfers != nil {
		return b.Transfers.Reads
	}
	return nil
}

// capture makes a request for a snapshot, and passes the node a state for its next batch.
func (s *solo) capture(request func()) StoredState {
	request()
	own := *s.take().Capture
	own.Stored = textState{strings.NewReader(longState)}
	s.node.Captured(s.now, own)
	return own.Stored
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
		s, _ := newSnapshotSender(t)
		s.stepIn(3, "n3", ChunkReply{3, 2}).stepIn(3, c.from, c.reply)
		if got := s.node.CatchUp().Transfers; len(got) != 1 || got[0].Received != c.want {
			t.Errorf("%s: got %+v, want %d bytes received", what, got, c.want)
		}
	}
}

// Replies without progress do not postpone a retransmission, and only progress reopens the window.
func TestLostChunkIsRepeatedDespiteReplies(t *testing.T) {
	s, reads := newSnapshotSender(t)
	for _, c := range reads {
		s.node.ChunkRead(s.now, c, []byte("a"))
	}
	s.now += time.Second
	pings := bodiesInBatch[ReadRequest](s.stepIn(3, "n3", ChunkReply{3, 0}).take(), "n3")
	if len(pings) != 1 {
		t.Fatalf("the leader sends %d pings", len(pings))
	}
	reads = s.stepIn(3, "n3", ReadReply{Round: pings[0].Round}).takeReads()
	if len(reads) != 1 || reads[0].Offset != 0 {
		t.Errorf("after the ping, the leader reads %+v", reads)
	}
	reads = s.stepIn(3, "n3", ChunkReply{3, 5}).takeReads()
	if len(reads) != minChunks || reads[0].Offset != 5 {
		t.Errorf("after progress, the leader reads %+v", reads)
	}
}

// A transfer starts over when the log no longer continues its snapshot. What the disk then returns
// of the old snapshot must not pass for a chunk of the new one.
func TestLateReadOfAReplacedSnapshot(t *testing.T) {
	s, old := newSnapshotSender(t)
	newer := s.capture(s.node.RequestSnapshot)
	s.take()
	reads := s.takeReads()
	if len(reads) == 0 || reads[0].From != newer {
		t.Fatalf("the leader reads %+v", reads)
	}
	s.node.ChunkRead(s.now, old[0], []byte("o"))
	s.node.ChunkRead(s.now, reads[0], []byte("n"))
	got := bodiesInBatch[InstallSnapshot](s.take(), "n3")
	if len(got) != 1 || got[0].Index != 7 || string(got[0].Data) != "n" {
		t.Errorf("the leader sends %+v", got)
	}
}

// The caller closes the states that the node gives up, so the node must name all that it needs.
func TestStatesStayInUseUntilTheirTransferIsDropped(t *testing.T) {
	s, reads := newSnapshotSender(t)
	if got := s.node.DropOldTransfers(); len(got) > 0 {
		t.Error("the leader has given up its newest snapshot")
	}
	old, newer := reads[0].From, s.capture(s.node.RequestCompaction)
	check := func(when string, wantsOld bool) {
		t.Helper()
		states, _ := s.node.SnapshotsInUse()
		hasOld, hasNewer := slices.Contains(states, old), slices.Contains(states, newer)
		if hasOld != wantsOld || !hasNewer {
			t.Errorf("%s: the old state is in use: %t, the newer one: %t", when, hasOld, hasNewer)
		}
	}
	check("after the capture", true)
	s.take()
	check("once it is durable", true)
	if got := s.node.DropOldTransfers(); !slices.Equal(got, []StoredState{old}) {
		t.Errorf("the leader gives up %v", got)
	}
	check("without the transfer", false)
}

func TestSnapshotTransferEndsWithTheMembership(t *testing.T) {
	s, _ := newSnapshotSender(t)
	s.node.Change(s.now, Change{Kind: Remove, Nodes: []NodeID{"n3"}}, time.Minute)
	for len(s.node.View().Peers) == 2 && s.now < 5*time.Second {
		s.now += delay
		s.stepAck("n1").take()
		s.node.Tick(s.now)
	}
	if peers := s.node.View().Peers; len(peers) != 1 {
		t.Fatalf("the node has %d peers", len(peers))
	}
	reads := s.stepIn(3, "n3", ChunkReply{3, 5}).takeReads()
	if states, _ := s.node.SnapshotsInUse(); len(states) != 1 || len(reads) > 0 {
		t.Errorf("the leader uses %d states, and reads %d chunks", len(states), len(reads))
	}
}

func TestEmptyStateIsSentInOneChunk(t *testing.T) {
	s := soloLeaderFrom(t, Settings{}, committedLog())
	b := s.stepIn(3, "n3", core.AppendReply{PrevIndex: 6}).take()
	if got := bodiesInBatch[InstallSnapshot](b, "n3"); len(got) != 1 || got[0].Index != 3 {
		t.Errorf("the leader sends %+v", got)
	}
}
