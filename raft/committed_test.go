package raft

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"maelraft/raft/core"
)

// committedLog returns a storage with a snapshot up to entry 3, and entries 4 to 6. All are of term
// 2, and committed up to entry 5.
func committedLog() Saved {
	members := []NodeID{"n1", "n2", "n3"}
	return Saved{
		Term: 2, Members: members, LeaseFree: true, Commit: 5,
		Snapshot: Snapshot{Index: 3, Term: 2, Config: Configuration{Voters: members}},
		Entries:  []Entry{{Index: 4, Term: 2}, {Index: 5, Term: 2}, {Index: 6, Term: 2}},
	}
}

// restartedNode returns n2 after its first batch.
func restartedNode(t *testing.T, saved Saved) *Node {
	t.Helper()
	n, err := New(Settings{ID: "n2", Members: saved.Members}, saved, 0)
	if err != nil {
		t.Fatal(err)
	}
	n.Saved(n.Take(0))
	return n
}

func stepFromN3(n *Node, term Term, body any) error {
	return n.Step(0, Message{From: "n3", To: "n2", Term: term, Body: body})
}

func appendAfter(prev Index, prevTerm Term, terms ...Term) core.AppendRequest {
	m := core.AppendRequest{PrevIndex: prev, PrevTerm: prevTerm}
	for i, term := range terms {
		m.Entries = append(m.Entries, Entry{Index: prev + 1 + Index(i), Term: term})
	}
	return m
}

func snapshotAt(i Index, term Term) InstallSnapshot {
	return InstallSnapshot{Index: i, Term: term, Config: committedLog().Snapshot.Config}
}

func TestLeaderContradictsCommittedEntry(t *testing.T) {
	for what, c := range map[string]struct {
		term       Term
		body       any
		isConflict bool
	}{
		"a committed entry is replaced":       {3, appendAfter(3, 2, 2, 3), true},
		"the entry before the new ones":       {3, appendAfter(5, 3), true},
		"the last entry of a snapshot":        {3, snapshotAt(5, 3), true},
		"a later term among compacted ones":   {3, appendAfter(1, 1, 3), true},
		"an earlier term after the committed": {3, snapshotAt(9, 1), true},
		"only the entry at the snapshot":      {3, appendAfter(3, 1, 2), true},
		"a leader of the same term":           {2, appendAfter(5, 1), true},
		"an uncommitted entry is replaced":    {3, appendAfter(5, 2, 3), false},
		"compacted entries are repeated":      {3, appendAfter(0, 0, 1, 2, 2, 2), false},
		"a snapshot after the committed":      {3, snapshotAt(6, 3), false},
		"a deposed leader":                    {1, appendAfter(4, 1, 1), false},
	} {
		n := restartedNode(t, committedLog())
		err := stepFromN3(n, c.term, c.body)
		isConflict := errors.As(err, new(*ConflictError))
		isRefused, hasFailed := err != nil, n.Status().Failed
		if isConflict != c.isConflict || isRefused != isConflict || hasFailed != isConflict {
			t.Errorf("%s: got %v, and the status %+v", what, err, n.Status())
		}
	}
}

// The loss of a voter's log elects a leader without a committed command. The node that has the last
// copy keeps it, although it was restarted, and although the leader goes on to take snapshots.
func TestLastCopyIsKept(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	forgetful := c.disks["n2"].saved
	c.partition("n3")
	c.want("a command", nil, c.propose("n1", "precious", time.Second))
	c.run(2 * commitDelay)
	c.partition("n1")
	c.disks["n2"].saved = forgetful
	c.start("n1")
	c.start("n2")
	c.until("another node leads", func() bool { return c.leader("n1") != "" })

	n1, leader := c.nodes["n1"], c.nodes[c.leader("n1")].View()
	if s := n1.Status(); s.Commit != 0 || len(c.machine["n1"]) > 0 {
		t.Errorf("a restarted node has applied entries without a leader: %+v", s)
	}
	before, pending := c.disks["n1"].saved, c.read("n1", time.Minute)
	var errs []error
	bodies := []any{core.AppendRequest{Entries: leader.Log}, snapshotAt(99, leader.Term)}
	for _, body := range bodies {
		m := core.Message{From: leader.ID, To: "n1", Term: leader.Term, Body: body}
		c.do("n1", func(n *Node) { errs = append(errs, n.Step(c.now, Message{Message: m})) })
	}
	want := &ConflictError{Leader: leader.ID, Index: 2, Term: leader.Term, Commit: 2}
	if !reflect.DeepEqual(errs, []error{want, nil}) {
		t.Errorf("got %v, want %v", errs, want)
	}
	c.want("a pending read", ErrUnknown, pending)
	c.want("a later command", ErrUnknown, c.propose("n1", "later", time.Second))
	if after := c.disks["n1"].saved; !reflect.DeepEqual(before, after) {
		t.Errorf("the storage was %+v, and is %+v", before, after)
	}
}

func TestNoVoteWithoutCommittedEntries(t *testing.T) {
	for last, want := range map[Index]bool{2: false, 4: false, 5: false, 6: true} {
		vote := core.VoteRequest{LastIndex: last, LastTerm: 3}
		for _, request := range []any{vote, PreVoteRequest{Vote: vote}} {
			n := restartedNode(t, committedLog())
			err := stepFromN3(n, 4, request)
			granted := false
			for _, m := range n.Take(0).Messages {
				granted = granted || m.Body == core.VoteReply{Granted: true} ||
					m.Body == PreVoteReply{Granted: true}
			}
			if granted != want || err != nil || n.Status().Failed {
				t.Errorf("%T%+[1]v: granted %v, %v", request, granted, err)
			}
		}
	}
}

// The commit index costs no write while commands arrive, and one after the last of them.
func TestCommitIndexRidesOnUpdates(t *testing.T) {
	n := restartedNode(t, committedLog())
	take := func(now time.Duration) Update {
		n.Tick(now)
		b := n.Take(now)
		n.Saved(b)
		return b.Update
	}
	for last := Index(6); last < 9; last++ {
		m := appendAfter(last, 2, 2)
		m.Commit = last + 1
		if err := stepFromN3(n, 2, m); err != nil {
			t.Fatal(err)
		}
		if u := take(0); u.Commit != last {
			t.Errorf("the update with entry %d has the commit index %d", last+1, u.Commit)
		}
		if u := take(0); !u.Empty() {
			t.Errorf("a second update: %+v", u)
		}
	}
	for _, c := range []struct {
		now  time.Duration
		want Index
	}{{commitDelay - 1, 0}, {commitDelay, 9}, {3 * commitDelay, 0}} {
		if u := take(c.now); !reflect.DeepEqual(u, Update{Commit: c.want, Entries: u.Entries}) {
			t.Errorf("at %v: got %+v, want the commit index %d", c.now, u, c.want)
		}
	}
}

// A commit index is not in the update that has the term or the snapshot on which it depends.
func TestCommitIndexFollowsWhatItCovers(t *testing.T) {
	commitAll := appendAfter(6, 2)
	commitAll.Commit = 6
	for _, c := range []struct {
		term Term
		body any
		want Index
	}{{3, commitAll, 6}, {2, snapshotAt(9, 2), 9}} {
		n := restartedNode(t, committedLog())
		if err := stepFromN3(n, c.term, c.body); err != nil {
			t.Fatal(err)
		}
		b := n.Take(0)
		n.Saved(b)
		if final := n.FinalUpdate(); b.Commit != 0 || final.Commit != c.want {
			t.Errorf("%T: got the commit indices %d and %d", c.body, b.Commit, final.Commit)
		}
		if again := n.FinalUpdate(); !again.Empty() {
			t.Errorf("%T: a second final update: %+v", c.body, again)
		}
	}
}

func TestLogEndsBeforeCommitIndex(t *testing.T) {
	saved := committedLog()
	saved.Entries = saved.Entries[:1]
	if _, err := New(Settings{ID: "n2", Members: saved.Members}, saved, 0); err == nil {
		t.Error("a node has started without a committed entry")
	}
}

// A candidate of an earlier term learns the current one, whatever its log lacks.
func TestStaleCandidateWithoutCommittedEntries(t *testing.T) {
	saved := committedLog()
	saved.Term = 5
	s := soloFrom(t, Settings{}, saved)
	b := s.stepIn(4, "n3", core.VoteRequest{LastIndex: 4, LastTerm: 3}).take()
	if len(bodiesInBatch[core.StaleReply](b, "n3")) != 1 {
		t.Errorf("the node replies %+v", b.Messages)
	}
}

// The rules hold before the commit index is stored, and for a candidate of the node's own term.
func TestEntryIsProtectedAsSoonAsItIsCommitted(t *testing.T) {
	s := soloFrom(t, Settings{}, committedLog()).extend(2)
	s.stepIn(4, "n3", core.StaleReply{}, core.VoteRequest{LastIndex: 6, LastTerm: 3})
	if vote := s.node.Status().VotedFor; vote != "" {
		t.Errorf("the node has voted for %s", vote)
	}
	if err := stepFromN3(s.node, 4, appendAfter(5, 2, 3)); !errors.As(err, new(*ConflictError)) {
		t.Errorf("got %v, want a conflict", err)
	}
}
