package explore

import (
	"bytes"
	"fmt"
	"slices"

	"maelraft/raft"
	"maelraft/raft/internal/oracle"
)

// history records the past events that the safety checks need. It is part of the search state.
type history struct {
	leaders   map[raft.Term]raft.NodeID
	committed []raft.Entry
	commitIn  []raft.Term // the term of the node that was first to commit the entry
	// known is the set of writes that clients have observed, by an acknowledgement or a read.
	known set
	lost  []lostLog
}

// lostLog is the log that a node had when it was wiped.
type lostLog struct {
	of      raft.NodeID
	entries []raft.Entry
}

// hasStored reports whether a node has an entry, or had it when it was wiped.
func (w *world) hasStored(id raft.NodeID, e raft.Entry) bool {
	isIn := func(log []raft.Entry) bool { return int(e.Index) <= len(log) && same(log[e.Index-1], e) }
	wasLost := func(l lostLog) bool { return l.of == id && isIn(l.entries) }
	return isIn(w.members[number(id)].view.Log) || slices.ContainsFunc(w.history.lost, wasLost)
}

// same reports whether two entries are equal. Configurations are compared by pointer, because the
// search never copies them.
func same(a, b raft.Entry) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Request == b.Request &&
		a.Config == b.Config && bytes.Equal(a.Command, b.Command)
}

// recordOutcome records a reply to a client. A read must include every write that clients had
// observed when it started.
func (w *world) recordOutcome(m *member, o raft.Outcome) error {
	at := slices.IndexFunc(m.waiting, func(q request) bool { return q.ticket == o.Ticket })
	if at < 0 {
		return nil
	}
	q := m.waiting[at]
	m.waiting = slices.Delete(m.waiting, at, at+1)
	switch {
	case o.Err != nil:
	case q.write > 0:
		w.history.known |= 1 << q.write
	case m.state&q.must != q.must:
		return fmt.Errorf("stale read: returned writes %b, but clients had already observed %b",
			m.state, q.must)
	default:
		w.history.known |= m.state
	}
	return nil
}

// check compares a member that has just taken a step with its previous view, the other members and
// the history.
func (w *world) check(i int, before raft.View) error {
	v, id := &w.members[i].view, name(i)
	hasVoted := before.VotedFor != "" && !raft.IsRecovering(before.VotedFor)
	changedVote := v.Term == before.Term && hasVoted && v.VotedFor != before.VotedFor
	if v.Term < before.Term || changedVote {
		return fmt.Errorf("%s went back from %+v to %+v", id, before.HardState, v.HardState)
	}
	since := min(before.Configuration.Index, v.Configuration.Index)
	for _, err := range []error{
		w.checkCommits(id, v, since), w.electionSafety(id, v), w.exclusiveLease(id, v), w.logMatching(id, v),
	} {
		if err != nil {
			return err
		}
	}
	for j, m := range w.members {
		if err := w.leaderCompleteness(name(j), &m.view); err != nil {
			return err
		}
	}
	return nil
}

// checkCommits checks that no two nodes commit different entries at one index (State Machine
// Safety, Figure 3), and that a newly committed entry is on the disks of a quorum. The quorum may
// be that of any configuration that the node has used during the step: config is the index of the
// oldest.
func (w *world) checkCommits(id raft.NodeID, v *raft.View, config raft.Index) error {
	h := w.history
	for n, e := range v.Log[:v.Commit] {
		if n < len(h.committed) {
			if !same(h.committed[n], e) {
				return fmt.Errorf("state machine safety: %s committed %s, but %s was committed earlier",
					id, entryText(e), entryText(h.committed[n]))
			}
			continue
		}
		h.committed, h.commitIn = append(h.committed, e), append(h.commitIn, v.Term)
		durable := func(id raft.NodeID) bool { return w.hasStored(id, e) }
		isEnough := func(g *raft.Configuration) bool {
			return g.Index >= config && oracle.IsQuorum(g, durable)
		}
		if !slices.ContainsFunc(v.Configurations, isEnough) {
			return fmt.Errorf("committed on a quorum: %s was committed by %s without one", entryText(e), id)
		}
	}
	return nil
}

// electionSafety checks that each term has at most one leader (Figure 3).
func (w *world) electionSafety(id raft.NodeID, v *raft.View) error {
	if v.Role != raft.Leader {
		return nil
	}
	if other, ok := w.history.leaders[v.Term]; ok && other != id {
		return fmt.Errorf("election safety: %s and %s both lead term %d", other, id, v.Term)
	}
	w.history.leaders[v.Term] = id
	return nil
}

// exclusiveLease checks that no node leads a later term while a leader's lease is valid by its own
// clock.
func (w *world) exclusiveLease(id raft.NodeID, v *raft.View) error {
	for i, m := range w.members {
		other := &m.view
		both := v.Role == raft.Leader && other.Role == raft.Leader && other.Term < v.Term
		if both && w.clock(i) < other.LeasedUntil {
			return fmt.Errorf("a lease excludes other leaders: %s has one, and %s leads term %d",
				name(i), id, v.Term)
		}
	}
	return nil
}

// logMatching checks that two logs with an entry of equal index and term are equal up to that entry
// (Figure 3).
func (w *world) logMatching(id raft.NodeID, v *raft.View) error {
	for j, m := range w.members {
		n := min(len(v.Log), len(m.view.Log))
		for n > 0 && v.Log[n-1].Term != m.view.Log[n-1].Term {
			n--
		}
		if !slices.EqualFunc(v.Log[:n], m.view.Log[:n], same) {
			return fmt.Errorf("log matching: %s and %s differ before entry %d, which both have",
				id, name(j), n)
		}
	}
	return nil
}

// leaderCompleteness checks that a leader has every entry committed in earlier terms (Figure 3).
func (w *world) leaderCompleteness(id raft.NodeID, v *raft.View) error {
	if v.Role != raft.Leader {
		return nil
	}
	for n, e := range w.history.committed {
		if w.history.commitIn[n] < v.Term && (n >= len(v.Log) || !same(v.Log[n], e)) {
			return fmt.Errorf("leader completeness: %s leads term %d without the committed %s",
				id, v.Term, entryText(e))
		}
	}
	return nil
}
