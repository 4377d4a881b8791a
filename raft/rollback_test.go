package raft

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
)

// A node that starts from an old copy of its storage does not take the entry of a forgotten request
// for the result of a new one, even with the same seed. It moves on to unused tickets, and serves
// later requests.
func TestOldCopyOfTheStorage(t *testing.T) {
	const node = "n2"
	for forgotten := 1; forgotten <= 8; forgotten++ {
		for _, seed := range []uint64{0, uint64(forgotten)} {
			c := newCluster(t, 3, 3, Settings{})
			copied := c.disks[node].saved
			c.startWithSeed(node, 0)
			for i := range forgotten {
				c.want("a forgotten command", nil, c.propose(node, fmt.Sprint(i), time.Second))
			}
			run := c.nodes[node].Status().Life
			c.disks[node].saved = copied
			c.startWithSeed(node, seed)
			clear(c.outcomes) // they are listed by ticket
			_, err := c.result(c.propose(node, "new", 5*time.Second))
			c.want("a later command", nil, c.propose(node, "later", 5*time.Second))
			if err == nil && !slices.Contains(c.machine[node], "new") {
				t.Errorf("seed %d: a command succeeded, but is not among %q", seed, c.machine[node])
			}
			if now := c.nodes[node].Status().Life; now != run+1 {
				t.Errorf("seed %d: after %d forgotten commands in run %d, the node is in run %d",
					seed, forgotten, run, now)
			}
		}
	}
}

// The warning speaks of an old copy only if the node has started from one.
func TestWarningNamesWhatTheNodeStartedFrom(t *testing.T) {
	for want, saved := range map[string]Saved{
		"restarted without its data":           {},
		"started from an old copy of its data": {HardState: HardState{Term: 1}},
	} {
		var log strings.Builder
		s := soloFrom(t, Settings{Log: slog.New(slog.NewTextHandler(&log, nil))}, saved)
		forgotten := core.RequestID{Node: "n2", Seq: 5 * ticketsPerRun}
		s.extend(1, Entry{Request: forgotten}).take()
		if !strings.Contains(log.String(), "this node has "+want) {
			t.Errorf("want %q in\n%s", want, &log)
		}
	}
}

// The leader that the node first hears has a forgotten entry of an earlier term, or of its own.
func TestEntriesShownBeforeTheFirstCommand(t *testing.T) {
	r := newReplica(Settings{ID: "n1", Members: []NodeID{"n1", "n2"}}.withDefaults(), Saved{}, 0)
	show := func(term Term, request core.AppendRequest) {
		r.Term = term
		r.rollback.recordLeadersLog(core.Message{Body: request})
	}
	show(1, core.AppendRequest{PrevIndex: 20}) // the next leader replaces the end of this log
	show(2, core.AppendRequest{PrevIndex: 6, Entries: make([]Entry, 2), Commit: 7})
	show(2, core.AppendRequest{PrevIndex: 3})
	r.rollback.recordSend()
	show(2, core.AppendRequest{PrevIndex: 9})
	for _, test := range []struct {
		term  Term
		index Index
		want  bool
	}{{1, 5, true}, {2, 8, true}, {2, 9, false}, {3, 8, false}} {
		if e := (Entry{Term: test.term, Index: test.index}); r.rollback.precedesCommands(&e) != test.want {
			t.Errorf("entry %d of term %d precedes the commands: %t", e.Index, e.Term, !test.want)
		}
	}
}

// A forgotten entry may be in the storage already, and be committed before any leader shows it.
func TestForgottenEntryCompletesNoUnsentCommand(t *testing.T) {
	saved := committedLog()
	saved.Entries[2].Request = soloFrom(t, Settings{}, saved).proposeBytes(1)
	s := soloFrom(t, Settings{}, saved)
	if s.proposeBytes(1) != saved.Entries[2].Request {
		t.Fatal("the same seed has given another ticket")
	}
	got := s.stepIn(2, "n1", ReadReply{Commit: 6}).take().Outcomes
	if len(got) != 1 || got[0].Err != ErrUnavailable {
		t.Errorf("the outcomes are %+v", got)
	}
}

// The leader ignores the tickets below a forgotten one, even if that entry shows up late.
func TestTicketsMoveBeyondForgottenOnes(t *testing.T) {
	s := soloFrom(t, Settings{}, Saved{})
	near := s.proposeBytes(1)
	s.extend(1, Entry{}).take()
	near.Seq++
	far := core.RequestID{Node: "n2", Seq: near.Seq + 5*ticketsPerRun}
	b := s.extend(1, Entry{Request: far}, Entry{Request: near}).take()
	if len(b.Outcomes) != 1 || b.Outcomes[0].Err != ErrUnknown {
		t.Errorf("the outcomes are %+v", b.Outcomes)
	}
	if next := s.proposeBytes(1).Seq; next <= far.Seq || b.Lives != next/ticketsPerRun {
		t.Errorf("ticket %d follows %d, and run %d is stored", next, far.Seq, b.Lives)
	}
}

func TestNonceMovesTheTickets(t *testing.T) {
	firstTicket := func(nonce uint64) Ticket {
		n, err := New(Settings{ID: "n2", Members: threeVoters.Voters, Start: FirstStart}, Saved{}, 0)
		if err != nil {
			t.Fatal(err)
		}
		n.SetNonce(nonce)
		return n.Propose(0, nil, time.Second)
	}
	if firstTicket(1) == firstTicket(2) {
		t.Error("two nonces give the same ticket")
	}
}
