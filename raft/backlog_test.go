package raft

import (
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

// A throttled follower takes no data, and acknowledges none.
func TestThrottledFollowerOnlyAnswersHeartbeats(t *testing.T) {
	for _, body := range []any{appendAfter(0, 0, 1), snapshotAt(9, 1)} {
		d := newDrivenNode(t, Settings{}, Saved{})
		d.Throttle(true)
		got := bodiesInBatch[core.AppendReply](d.step("n1", 1, body).take(), "n1")
		if d.Status().Last != 0 || len(got) != 1 || got[0] != (core.AppendReply{Success: true}) {
			t.Errorf("%T: the log ends at %d, and the node replies %+v", body, d.Status().Last, got)
		}
	}
}

// A throttled leader accepts a transfer, and keeps to its target when the state machine comes to
// count as hung.
func TestHungLeaderKeepsTheTargetOfItsTransfer(t *testing.T) {
	d := newDrivenLeader(t, Settings{}, committedLog())
	d.Throttle(true)
	d.now = hungAfter - 1
	lead := Command{Seq: 1, Change: &Change{Kind: Lead, Nodes: []NodeID{"n3"}}}
	d.acknowledge("n1").acknowledge("n3").step("n3", 3, ProposeRequest{Commands: []Command{lead}})
	if b := d.take(); len(bodiesInBatch[TimeoutNow](b, "n3")) != 1 {
		t.Fatalf("no transfer starts: %+v", b.Messages)
	}
	d.now = hungAfter
	if b := d.acknowledge("n1").take(); len(bodiesInBatch[TimeoutNow](b, "n1")) > 0 {
		t.Error("the leader has asked a second node to campaign")
	}
}

// newRestoringNode returns a follower with one uncommitted entry, which has offered snapshot 9.
func newRestoringNode(t *testing.T) *drivenNode {
	t.Helper()
	d := newDrivenNode(t, Settings{}, Saved{})
	d.OfferSnapshots()
	d.step("n1", 1, appendAfter(0, 0, 1)).take()
	b := d.step("n1", 1, snapshotAt(9, 1)).take()
	if b.Offer == nil || b.Snapshot != nil || len(b.Messages) > 0 {
		t.Fatalf("want only an offer, got %+v", b)
	}
	return d
}

func TestOfferIsInstalledOnceWhenRestored(t *testing.T) {
	d := newRestoringNode(t)
	b := d.step("n1", 1, appendAfter(1, 1, 1), ReadReply{Commit: 1}).take()
	if len(b.Entries) > 0 || len(b.Committed) > 0 || b.Offer != nil {
		t.Errorf("during the restore: %+v", b)
	}
	d.Restored(d.now)
	b = d.take()
	want := []core.AppendReply{{Success: true, Match: 9}}
	if b.Snapshot == nil || !slices.Equal(bodiesInBatch[core.AppendReply](b, "n1"), want) {
		t.Errorf("after the restore: %+v", b)
	}
	d.Restored(d.now)
	if b := d.take(); !b.Empty() {
		t.Errorf("without an offer: %+v", b)
	}
}

// A candidate has asked for votes with the log that the snapshot replaces, and has no leader to
// which it could reply.
func TestRestoredCandidateStepsDown(t *testing.T) {
	d := newRestoringNode(t)
	d.step("n1", 1, TimeoutNow{}).take()
	d.Restored(d.now)
	if b, s := d.take(), d.Status(); s.Role != Follower || s.Term != 2 || len(b.Messages) > 0 {
		t.Errorf("the node is %s in term %d, and sends %+v", s.Role, s.Term, b.Messages)
	}
}

// The entry of a pending command is not applied during a restore, so it would have no result.
func TestOfferEndsForwardedCommands(t *testing.T) {
	d := newDrivenNode(t, Settings{}, Saved{})
	d.OfferSnapshots()
	d.Propose(d.now, []byte("a"), time.Minute)
	d.extend(1, Entry{}).take()
	got := d.step("n1", 1, snapshotAt(9, 1)).take().Outcomes
	if len(got) != 1 || got[0].Err != ErrUnknown {
		t.Errorf("the outcomes are %+v", got)
	}
}

// The reads of that batch run before the restore, and may depend on its entries.
func TestBatchOfAnOfferKeepsItsEntries(t *testing.T) {
	d := newDrivenNode(t, Settings{}, Saved{})
	d.OfferSnapshots()
	b := d.extend(1, Entry{}).step("n1", 1, snapshotAt(9, 1)).take()
	if b.Offer == nil || len(b.Committed) != 1 {
		t.Errorf("the batch offers %+v, and applies %+v", b.Offer, b.Committed)
	}
}

func TestLeaderCountsAsHungFromItsLastProgress(t *testing.T) {
	d := newDrivenLeader(t, Settings{}, committedLog())
	d.now = time.Second
	d.acknowledge("n1").Throttle(true)
	for want, wait := range []time.Duration{hungAfter - 1, 1} {
		d.now += wait
		if got := len(bodiesInBatch[TimeoutNow](d.acknowledge("n1").take(), "n1")); got != want {
			t.Errorf("at %v, the leader starts %d transfers", d.now, got)
		}
	}
}
