package raft

import (
	"testing"
	"time"

	"maelraft/raft/core"
)

// drivenNode is n2 of three voters, without a cluster. The test plays its peers and its caller, and
// so decides which inputs share a batch.
type drivenNode struct {
	*Node
	t   *testing.T
	now time.Duration
}

func newDrivenNode(t *testing.T, settings Settings, saved Saved) *drivenNode {
	t.Helper()
	settings.ID, settings.Members, saved.LeaseFree = "n2", threeVoters.Voters, true
	n, err := New(settings, saved, 0)
	if err != nil {
		t.Fatal(err)
	}
	d := &drivenNode{Node: n, t: t}
	d.take()
	return d
}

// newDrivenLeader returns a node that n1 has elected in the next term. Its log is committed, and it
// has not heard from n3.
func newDrivenLeader(t *testing.T, settings Settings, saved Saved) *drivenNode {
	t.Helper()
	d := newDrivenNode(t, settings, saved)
	d.step("n1", saved.Term, core.AppendRequest{}, TimeoutNow{}).take()
	d.step("n1", saved.Term+1, core.VoteReply{Granted: true}).take()
	d.acknowledge("n1").take()
	if s := d.Status(); s.Role != Leader || s.Applied != s.Last {
		t.Fatalf("after the election: %+v", s)
	}
	return d
}

// step passes the node valid messages.
func (d *drivenNode) step(from NodeID, term Term, bodies ...any) *drivenNode {
	d.t.Helper()
	for _, body := range bodies {
		m := core.Message{From: from, To: "n2", Term: term, Body: body}
		if err := d.Step(d.now, Message{Message: m}); err != nil {
			d.t.Fatal(err)
		}
	}
	return d
}

// acknowledge tells a leader that a peer has its whole log.
func (d *drivenNode) acknowledge(from NodeID) *drivenNode {
	d.t.Helper()
	s := d.Status()
	return d.step(from, s.Term, core.AppendReply{Success: true, Match: s.Last})
}

// extend has n1 append entries of a term to a follower's log, and commit them.
func (d *drivenNode) extend(term Term, entries ...Entry) *drivenNode {
	d.t.Helper()
	s := d.Status()
	m := core.AppendRequest{PrevIndex: s.Last, PrevTerm: s.LastTerm, Commit: s.Last}
	for _, e := range entries {
		m.Commit++
		e.Index, e.Term = m.Commit, term
		m.Entries = append(m.Entries, e)
	}
	return d.step("n1", term, m)
}

// propose submits a command of a size, and returns the ID that its entry will have.
func (d *drivenNode) propose(size int) core.RequestID {
	ticket := d.Propose(d.now, make([]byte, size), d.now+time.Minute)
	return core.RequestID{Node: "n2", Seq: uint64(ticket)}
}

// take returns the next batch, and reports it as durable.
func (d *drivenNode) take() Batch {
	b := d.Take(d.now)
	d.Saved(b)
	return b
}

// bodiesInBatch returns the messages of a type that a batch sends to a node.
func bodiesInBatch[T any](b Batch, to NodeID) (bodies []T) {
	for _, m := range b.Messages {
		if body, ok := m.Body.(T); ok && m.To == to {
			bodies = append(bodies, body)
		}
	}
	return bodies
}
