package raft

import (
	"math"
	"strings"
	"testing"
)

// chunkOfState returns a part of a snapshot of term 1.
func chunkOfState(i Index, state string, from, to int) InstallSnapshot {
	return InstallSnapshot{i, 1, threeVoters, len(state), from, []byte(state[from:to])}
}

func TestInvalidChunksAreRefused(t *testing.T) {
	for what, damage := range map[string]func(*InstallSnapshot){
		"index zero":            func(m *InstallSnapshot) { m.Index, m.Term = 0, 0 },
		"a future term":         func(m *InstallSnapshot) { m.Term = 2 },
		"a later configuration": func(m *InstallSnapshot) { m.Config.Index = 10 },
		"a negative offset":     func(m *InstallSnapshot) { m.Offset = -1 },
		"data beyond the end":   func(m *InstallSnapshot) { m.Offset = 1 },
		"a size that overflows": func(m *InstallSnapshot) { m.Offset, m.Size = 1, math.MinInt },
		"no data":               func(m *InstallSnapshot) { m.Data = nil },
	} {
		s, m := soloFrom(t, Settings{}, Saved{}), chunkOfState(9, "a", 0, 1)
		damage(&m)
		err := stepFromN3(s.node, 1, m)
		if b := s.take(); err == nil || !b.Empty() {
			t.Errorf("%s: got %v, and the batch %+v", what, err, b)
		}
	}
}

// A leader may start over with another snapshot while chunks of the first are in flight.
func TestChunksOfTwoSnapshotsAreNotMixed(t *testing.T) {
	first, second := chunkOfState(20, "abcd", 0, 2), chunkOfState(20, "abcd", 2, 4)
	for what, chunks := range map[string][]any{
		"an older one comes first":      {chunkOfState(10, "WXYZ", 0, 2), second, first},
		"an older one comes late":       {first, chunkOfState(10, "WXYZ", 2, 4), second},
		"a late one has another size":   {first, chunkOfState(10, "XYZ", 2, 3), second},
		"the same index has a new size": {chunkOfState(20, "XYZ", 0, 2), second, first},
	} {
		got := soloFrom(t, Settings{}, Saved{}).stepIn(1, "n1", chunks...).take().Restore
		if got == nil || got.Index != 20 || string(got.State) != "abcd" {
			t.Errorf("%s: the node restores %+v", what, got)
		}
	}
}

// Only the next chunk can drain the buffer, so there is always room for it.
func TestFullChunkBufferTakesTheNextChunk(t *testing.T) {
	s, state := soloFrom(t, Settings{}, Saved{}), strings.Repeat("a", maxBuffered+10)
	for at := 1; at < len(state); at++ {
		s.stepIn(1, "n1", chunkOfState(9, state, at, at+1)).take()
	}
	got := bodiesInBatch[ChunkReply](s.stepIn(1, "n1", chunkOfState(9, state, 0, 1)).take(), "n1")
	if want := (ChunkReply{9, maxBuffered + 1}); len(got) != 1 || got[0] != want {
		t.Errorf("the node replies %+v, want %+v", got, want)
	}
}

// A transfer that never ended would keep the node from compacting its log.
func TestCommittedEntriesEndATransfer(t *testing.T) {
	s := soloFrom(t, Settings{SnapshotEntries: 2}, Saved{})
	if s.stepIn(1, "n1", chunkOfState(2, "ab", 0, 1)).take(); !s.node.Status().HasLeader {
		t.Error("a chunk does not count as a heartbeat")
	}
	if b := s.extend(1, Entry{}, Entry{}).take(); b.Capture == nil {
		t.Errorf("the node takes no snapshot, and reports %+v", s.node.CatchUp())
	}
}

// Chunks leave the buffer when they are collected, or it would hold a second copy of the state.
func TestChunkBufferOutlastsALongTransfer(t *testing.T) {
	s, state := soloFrom(t, Settings{}, Saved{}), strings.Repeat("ab", maxBuffered)
	var b Batch
	for at := 0; at < len(state); at += 2 {
		first, second := chunkOfState(9, state, at, at+1), chunkOfState(9, state, at+1, at+2)
		b = s.stepIn(1, "n1", second, first).take()
	}
	if b.Restore == nil || string(b.Restore.State) != state {
		t.Errorf("the node does not restore the state, and reports %+v", s.node.CatchUp())
	}
}
