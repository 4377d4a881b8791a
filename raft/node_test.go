package raft

import (
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
)

// Nodes with default settings elect a leader, commit its entries, and replace it when it is lost.
func TestElectionCommitAndFailover(t *testing.T) {
	ids := []NodeID{"n1", "n2", "n3"}
	nodes := map[NodeID]*Node{}
	for i, id := range ids {
		node, err := New(Settings{ID: id, Members: ids, Seed: uint64(i + 1)}, Saved{}, 0)
		if err != nil {
			t.Fatal(err)
		}
		nodes[id] = node
	}
	var now time.Duration
	var inFlight []Message
	until := func(what string, is func() bool) {
		for end := now + 10*time.Second; !is(); now += time.Millisecond {
			if now > end {
				t.Fatalf("10 s without %s", what)
			}
			arrived := inFlight
			inFlight = nil
			for _, m := range arrived {
				if to := nodes[m.To]; to != nil {
					if err := to.Step(now, m); err != nil {
						t.Fatal(err)
					}
				}
			}
			for _, n := range nodes {
				n.Tick(now)
				for b := n.Take(now); !b.Empty(); b = n.Take(now) {
					n.Saved(b)
					inFlight = append(inFlight, b.Messages...)
				}
			}
		}
	}
	var leader *Node
	for range 2 {
		until("a leader", func() bool {
			for _, n := range nodes {
				if n.Status().Role == Leader {
					leader = n
				}
			}
			return leader != nil
		})
		index := leader.r.Append(Entry{Command: []byte("x"), Request: core.RequestID{Node: "n1", Seq: 1}})
		until("a commit at all nodes", func() bool {
			for _, n := range nodes {
				if n.Status().Commit < index {
					return false
				}
			}
			return true
		})
		delete(nodes, leader.r.ID)
		leader = nil
	}
}

// statusWriter calls Status for each log line.
type statusWriter struct {
	t     *testing.T
	node  *Node
	roles []Role
}

func (w *statusWriter) Write(line []byte) (int, error) {
	if w.node == nil {
		return len(line), nil
	}
	if !w.node.mu.TryLock() {
		w.t.Fatalf("the mutex is held while the node logs %s", line)
	}
	w.node.mu.Unlock()
	w.roles = append(w.roles, w.node.Status().Role)
	return len(line), nil
}

func TestLogHandlerMayCallStatus(t *testing.T) {
	w := &statusWriter{t: t}
	settings := Settings{ID: "a", Members: []NodeID{"a"}, Log: slog.New(slog.NewTextHandler(w, nil))}
	node, err := New(settings, Saved{}, 0)
	if err != nil {
		t.Fatal(err)
	}
	w.node = node
	node.Tick(time.Second)
	if len(w.roles) != 2 || w.roles[1] != Leader {
		t.Errorf("the handler saw the roles %v, want two lines that end with the leader", w.roles)
	}
}

// A node that restarts with other Settings.Members keeps the stored voters, and says so.
func TestStoredMembersTakePrecedence(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	var log strings.Builder
	c.config.Members, c.config.Log = []NodeID{"n3"}, slog.New(slog.NewTextHandler(&log, nil))
	c.partition("n3")
	c.network = nil
	c.start("n3")
	c.want("a write at the isolated node", ErrUnavailable, c.propose("n3", "x", 3*time.Second))
	if voters := c.nodes["n3"].Status().Configuration.Voters; !slices.Equal(voters, c.ids) {
		t.Errorf("voters = %v, want %v", voters, c.ids)
	}
	if !strings.Contains(log.String(), "ignoring Settings.Members") {
		t.Errorf("no warning in:\n%s", &log)
	}
	damaged := Saved{Members: []NodeID{"a", "a"}}
	if _, err := New(Settings{ID: "a", Members: c.ids}, damaged, 0); err == nil {
		t.Error("New accepts damaged stored voters")
	}
}

func TestRequestSizeLimit(t *testing.T) {
	const largest = 9 * perRequest
	c := newCluster(t, 3, 3, Settings{MaxRequestBytes: largest + perRequest})
	c.want("too large", ErrTooLarge, c.propose("n2", strings.Repeat("x", largest+1), time.Second))
	first := c.propose("n2", strings.Repeat("x", largest), time.Second)
	c.want("beside the largest", ErrOverloaded, c.propose("n2", "x", time.Second))
	c.want("the largest", nil, first)
	c.want("after the largest", nil, c.propose("n2", "x", time.Second))

	c = newCluster(t, 1, 1, Settings{MaxRequestBytes: math.MaxInt})
	read := func(n *Node) Ticket { return n.Read(c.now, maxCommandBytes+1, c.now+time.Second) }
	c.want("beyond the fixed limit", ErrTooLarge, c.submit("n1", read))
}

func TestValidationErrorsNameOneCause(t *testing.T) {
	settings := func(s Settings) error {
		s.ID, s.Members = "a", append(s.Members, "a")
		return s.Validate()
	}
	change := func(kind ChangeKind, ids ...NodeID) error {
		return Change{Kind: kind, Nodes: ids}.Validate()
	}
	for want, err := range map[string]error{
		"ID must not be empty":                    Settings{Members: []NodeID{"a"}}.Validate(),
		"Members must not be empty":               Settings{ID: "a"}.Validate(),
		`Members must not contain "a" twice`:      settings(Settings{Members: []NodeID{"a"}}),
		"Heartbeat must not be negative, got -1s": settings(Settings{Heartbeat: -time.Second}),
		"ChunkBytes must not be negative, got -1": settings(Settings{ChunkBytes: -1}),
		"MinElectionTimeout must be at least 1ms": settings(Settings{MinElectionTimeout: 1}),
		"MaxElectionTimeout must be at least Min": settings(Settings{MaxElectionTimeout: 1}),
		"FirstStart or Restart, got -1":           settings(Settings{Start: -1}),
		"FirstStart or Restart, got 3":            settings(Settings{Start: Restart + 1}),
		"Heartbeat must be at most half":          settings(Settings{Heartbeat: time.Second}),
		`unknown change kind "evict"`:             change("evict", "a"),
		"at most one node, got 2":                 change(Lead, "a", "b"),
		"at least one node":                       change(Replace),
		"exactly one node, got 0":                 change(Remove),
		"must not contain an empty node ID":       change(Remove, ""),
		"more than 128 nodes, got 129":            change(Replace, make([]NodeID, 129)...),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want one with %q", err, want)
		}
	}
}

func TestTooManyMembers(t *testing.T) {
	var full Configuration
	for i := range maxMembers {
		full.Voters = append(full.Voters, NodeID(fmt.Sprint("n", i)))
	}
	_, refused := applyChange(&full, Change{Kind: AddVoter, Nodes: []NodeID{"extra"}})
	if refused != ErrTooManyMembers {
		t.Errorf("refusal = %v, want ErrTooManyMembers", refused)
	}
}

// A caller skips an empty batch, so each kind of work must count.
func TestBatchWithAnyWorkIsNotEmpty(t *testing.T) {
	for _, b := range []Batch{
		{Restore: &Snapshot{}},
		{HardState: &HardState{}},
		{Snapshot: &Snapshot{}},
		{Entries: []Entry{{}}},
		{Lives: 1},
		{Members: []NodeID{"n1"}},
		{LeaseFree: new(bool)},
		{Commit: 1},
		{Messages: []Message{{}}},
		{Committed: []Entry{{}}},
		{Capture: &Snapshot{}},
		{Outcomes: []Outcome{{}}},
		{Transfers: &Transfers{}},
		{Offer: &Snapshot{}},
	} {
		if b.Empty() {
			t.Errorf("%+v is empty", b)
		}
	}
}

func TestFailedNodeHasNoTimerAndNoWork(t *testing.T) {
	s := soloFrom(t, Settings{}, Saved{})
	s.extend(1, Entry{}).node.Fail()
	if next, b := s.node.Tick(time.Minute), s.take(); next != math.MaxInt64 || !b.Empty() {
		t.Errorf("the next tick is at %v, and the batch is %+v", next, b)
	}
}

func TestInputDuringASyncReachesTheNextBatch(t *testing.T) {
	s := soloFrom(t, Settings{}, Saved{})
	first := s.extend(1, Entry{}).node.Take(s.now)
	s.extend(1, Entry{}).save(first)
	if b := s.take(); len(b.Entries) != 1 {
		t.Errorf("the next batch is %+v", b)
	}
}

// The leader tells a proposer of its sync without waiting for another input.
func TestSyncAloneYieldsABatch(t *testing.T) {
	s := soloLeaderFrom(t, Settings{NoEarlyCommit: true}, committedLog())
	s.stepIn(3, "n1", ProposeRequest{Commands: []Command{{Seq: 1}}}).take()
	if got := s.take().Messages; len(got) != 1 || got[0].Told != s.node.Status().Last {
		t.Errorf("after the sync, the leader sends %+v", got)
	}
}

// Concurrent callers may pass their times out of order. An earlier time could revive a lease.
func TestClockNeverGoesBack(t *testing.T) {
	s := soloFrom(t, Settings{}, Saved{}).extend(1)
	s.save(s.node.Take(time.Minute))
	s.node.Read(0, 0, time.Hour)
	if s.node.Take(0); s.node.Status().HasLeader {
		t.Error("the node has a leader that was last heard a minute ago")
	}
}
