package raft

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
)

// A throttled follower takes no data, and acknowledges none.
func TestThrottledFollowerOnlyAnswersHeartbeats(t *testing.T) {
	for _, body := range []any{appendAfter(0, 0, 1), snapshotAt(9, 1)} {
		s := soloFrom(t, Settings{}, Saved{})
		s.node.Throttle(true)
		got := bodiesInBatch[core.AppendReply](s.stepIn(1, "n1", body).take(), "n1")
		last := s.node.Status().Last
		if last != 0 || len(got) != 1 || got[0] != (core.AppendReply{Success: true}) {
			t.Errorf("%T: the log ends at %d, and the node replies %+v", body, last, got)
		}
	}
}

// A throttled leader accepts a transfer, and keeps to its target when the state machine comes to
// count as hung.
func TestHungLeaderKeepsTheTargetOfItsTransfer(t *testing.T) {
	s := soloLeaderFrom(t, Settings{}, committedLog())
	s.node.Throttle(true)
	s.now = hungAfter - 1
	lead := Command{Seq: 1, Change: &Change{Kind: Lead, Nodes: []NodeID{"n3"}}}
	s.stepAck("n1").stepAck("n3").stepIn(3, "n3", ProposeRequest{Commands: []Command{lead}})
	if b := s.take(); len(bodiesInBatch[TimeoutNow](b, "n3")) != 1 {
		t.Fatalf("no transfer starts: %+v", b.Messages)
	}
	s.now = hungAfter
	if b := s.stepAck("n1").take(); len(bodiesInBatch[TimeoutNow](b, "n1")) > 0 {
		t.Error("the leader has asked a second node to campaign")
	}
}

// newRestoringNode returns a follower with one uncommitted entry, which has offered snapshot 9.
func newRestoringNode(t *testing.T) *solo {
	t.Helper()
	s := soloFrom(t, Settings{}, Saved{})
	s.node.OfferSnapshots()
	s.stepIn(1, "n1", appendAfter(0, 0, 1)).take()
	b := s.stepIn(1, "n1", snapshotAt(9, 1)).take()
	if b.Offer == nil || b.Snapshot != nil || len(b.Messages) > 0 {
		t.Fatalf("want only an offer, got %+v", b)
	}
	return s
}

func TestOfferIsInstalledOnceWhenRestored(t *testing.T) {
	s := newRestoringNode(t)
	b := s.stepIn(1, "n1", appendAfter(1, 1, 1), ReadReply{Commit: 1}).take()
	if len(b.Entries) > 0 || len(b.Committed) > 0 || b.Offer != nil {
		t.Errorf("during the restore: %+v", b)
	}
	s.node.Restored(s.now)
	b = s.take()
	want := []core.AppendReply{{Success: true, Match: 9}}
	if b.Snapshot == nil || !slices.Equal(bodiesInBatch[core.AppendReply](b, "n1"), want) {
		t.Errorf("after the restore: %+v", b)
	}
	s.node.Restored(s.now)
	if b := s.take(); !b.Empty() {
		t.Errorf("without an offer: %+v", b)
	}
}

// A leader would acknowledge commands that the snapshot then replaces.
func TestRestoringNodeDoesNotCampaign(t *testing.T) {
	for name, prompt := range map[string]func(*solo){
		"TimeoutNow": func(s *solo) { s.stepIn(1, "n1", TimeoutNow{}) },
		"a timeout":  func(s *solo) { s.tick(time.Minute) },
		"Lost":       func(s *solo) { s.node.Lost(s.now, "n1") },
	} {
		s := newRestoringNode(t)
		prompt(s)
		wantSentTo[PreVoteRequest](t, name, s.flush())
		s.wantRole(name, Follower)
		s.wait(time.Minute)
		s.node.Restored(s.now)
		if sent := s.flush(); len(sent) > 0 {
			t.Errorf("without a leader, the node sends %+v", sent)
		}
		wantSentTo[PreVoteRequest](t, "after the restore", s.wait(time.Minute), "n1", "n3")
	}
}

func TestRestoringNodeVotesByItsSnapshot(t *testing.T) {
	for candidate, want := range map[core.VoteRequest]NodeID{
		{LastIndex: 9, LastTerm: 2}: "n3", {LastIndex: 8, LastTerm: 2}: "", {LastIndex: 9, LastTerm: 1}: "",
	} {
		var log strings.Builder
		s := soloFrom(t, Settings{Log: slog.New(slog.NewTextHandler(&log, nil))}, Saved{})
		s.node.OfferSnapshots()
		s.receiveIn(2, "n1", snapshotAt(9, 2))
		s.wait(time.Minute)
		s.receiveIn(3, "n3", candidate)
		if got := s.node.Status().VotedFor; got != want {
			t.Errorf("%+v: the node votes for %q", candidate, got)
		}
		if strings.Contains(log.String(), "last copy") {
			t.Errorf("%+v: the node warns of lost entries:\n%s", candidate, &log)
		}
	}
}

// The snapshot of a witness does not make up for the entries that the node has withheld.
func TestRequestsWaitForARestore(t *testing.T) {
	for config, want := range map[string]error{"n1 n2 n3": nil, "n1 n2 n3, witnesses n2": ErrNotServing} {
		s := soloFollower(t, "n1 n2 n3", Settings{NoEarlyCommit: true})
		s.node.OfferSnapshots()
		s.receive("n1", s.nextEntry("n1"))
		read := s.read()
		round := firstSent[ReadRequest](t, s.flush()).Round
		s.receive("n1", InstallSnapshot{Index: 9, Term: 2, Config: *configFromText(8, config)})
		s.propose()
		sent := s.receive("n1", ReadReply{Round: round, Index: 3, Commit: 3})
		wantSentTo[ProposeRequest](t, config, sent)
		s.wantPending(config, read)
		s.node.Restored(s.now)
		if sent := s.flush(); want == nil {
			wantSentTo[ProposeRequest](t, "after the restore", sent, "n1")
		}
		s.wantOutcome(config, read, want)
	}
}

// The entry of a pending command is not applied during a restore, so it would have no result.
func TestOfferEndsForwardedCommands(t *testing.T) {
	s := soloFrom(t, Settings{}, Saved{})
	s.node.OfferSnapshots()
	s.node.Propose(s.now, []byte("a"), time.Minute)
	s.extend(1, Entry{}).take()
	got := s.stepIn(1, "n1", snapshotAt(9, 1)).take().Outcomes
	if len(got) != 1 || got[0].Err != ErrUnknown {
		t.Errorf("the outcomes are %+v", got)
	}
}

func TestBatchOfAnOfferKeepsItsEntries(t *testing.T) {
	s := soloFrom(t, Settings{}, Saved{})
	s.node.OfferSnapshots()
	b := s.extend(1, Entry{}).stepIn(1, "n1", snapshotAt(9, 1)).take()
	if b.Offer == nil || len(b.Committed) != 1 {
		t.Errorf("the batch offers %+v, and applies %+v", b.Offer, b.Committed)
	}
}

func TestLeaderCountsAsHungFromItsLastProgress(t *testing.T) {
	s := soloLeaderFrom(t, Settings{}, committedLog())
	s.now = time.Second
	s.stepAck("n1").node.Throttle(true)
	for want, wait := range []time.Duration{hungAfter - 1, 1} {
		s.now += wait
		if got := len(bodiesInBatch[TimeoutNow](s.stepAck("n1").take(), "n1")); got != want {
			t.Errorf("at %v, the leader starts %d transfers", s.now, got)
		}
	}
}

// A removed leader steps down if no voter can take over. It then has no peers among which to look
// for a successor, although its state machine comes to count as hung in the same batch.
func TestRemovedLeaderStepsDownWhileItHangs(t *testing.T) {
	s := soloLeader(t, "n1 n2", Settings{})
	s.change(Remove, "n1")
	s.flush()
	s.acknowledge("n2")
	s.wantConfig("before the last commit", "n2")
	s.node.Throttle(true)
	s.stepAck("n2")
	s.now += hungAfter // n2 has become unresponsive
	s.flush()
	s.wantRole("without a successor", Follower)
}
