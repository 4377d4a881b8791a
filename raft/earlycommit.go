package raft

import (
	"slices"

	"maelraft/raft/core"
)

// Early commit: a follower works out for itself which entries are committed, so it can reply to its
// clients one message delay before the leader's commit index would reach it.
//
// An entry from the current term is committed when a majority has it on disk (§5.4.2), no matter
// which node does the counting. A follower knows that both it and the leader have the entry. With
// three voters, that is a majority. With more, followers also acknowledge each command to the node
// that proposed it.
//
// The first cost is that the leader must sync entries before it sends them. If syncs are slower
// than messages, it is better to turn early commit off and send first. Then only the leader
// commits, with one exception: if the leader and the proposer of an entry form a majority, the
// leader notifies the proposer when it has synced the entry (Message.Told).
//
// The second cost falls on reads. A client may have seen the result of an entry that the leader
// does not yet know to be committed, so a read may have to wait for entries in flight. The leader
// therefore decides, and says in its requests whether early commit is on. It is off with leases.

type earlyCommit struct {
	isOn  bool             // the leader of this term has enabled early commit
	match map[NodeID]Index // the last index that each peer has acknowledged to this node
	told  Index            // the last index that the leader has reported as synced
}

// startEarlyCommit resets the state for a new role. At a follower, early commit is off until a
// request from the leader turns it on.
func (r *replica) startEarlyCommit() {
	isOn := r.Leading() != nil && !r.settings.NoEarlyCommit && !r.settings.Leases
	r.earlyCommit = earlyCommit{isOn: isOn, match: map[NodeID]Index{}}
}

// handleEarlyCommit records the leader's setting, and how much of the log the sender has on disk.
// The setting is taken only from an AppendRequest: a restarted leader, whose settings may have
// changed, sends none in its old term, although followers may still regard it as the leader.
func (r *replica) handleEarlyCommit(m *Message) {
	_, leads := m.Body.(core.AppendRequest)
	if f := r.Following(); leads && f != nil && m.Term == r.Term {
		r.earlyCommit.isOn = m.EarlyCommit
	}
	if reply, ok := m.Body.(core.AppendReply); ok && reply.Success && m.Term == r.Term {
		r.recordMatch(m.From, reply.Match)
	}
	if m.Told > r.earlyCommit.told && m.Term == r.Term {
		r.earlyCommit.told = m.Told
		r.commitEarly()
	}
}

// recordMatch records that a node has the leader's log up to an index.
func (r *replica) recordMatch(id NodeID, i Index) {
	if r.Following() == nil {
		return // a leader counts with matchIndex
	}
	match := r.earlyCommit.match
	match[id] = max(match[id], i)
	r.commitEarly()
}

// notifyProposers tells each proposer that forms a majority with the leader that the leader has
// synced its entries.
func (r *replica) notifyProposers(saved []Entry) {
	for _, e := range saved {
		if r.decidesWith(e.Request.Node) {
			r.earlyCommit.told = e.Index
			r.SendSoon(r.Progress(e.Request.Node))
		}
	}
}

// canSendBeforeSync reports whether the messages of a batch may be sent before its update is
// durable (thesis §10.2.1). That holds for a leader's AppendRequests when early commit is off,
// because no node counts the leader's copy until it is synced. Configuration entries are excluded,
// because followers act on them at once.
func (r *replica) canSendBeforeSync(b *Batch) bool {
	isConfig := func(e Entry) bool { return e.Config != nil }
	// A witness's copy cannot replace the leader's, so the leader must not lose what a witness has.
	needsSync := func(m Message) bool {
		request, ok := m.Body.(core.AppendRequest)
		if !ok {
			return true
		}
		return len(request.Entries) > 0 && r.Config.Witness(m.To)
	}
	if r.Leading() == nil || r.earlyCommit.isOn || len(b.Messages) == 0 {
		return false
	}
	if b.HardState != nil || b.Lives != 0 || b.LeaseFree != nil {
		return false // the messages may depend on these
	}
	return !slices.ContainsFunc(b.Entries, isConfig) && !slices.ContainsFunc(b.Messages, needsSync)
}

// acknowledgeToProposers acknowledges new entries to their proposers as well as to the leader.
func (r *replica) acknowledgeToProposers(m core.Message) {
	request, ok := m.Body.(core.AppendRequest)
	if !ok || len(r.Config.Voters) <= 3 || !r.earlyCommit.isOn || !r.HasLeadersLog() {
		return
	}
	done := []NodeID{"", r.ID, m.From}
	for _, e := range request.Entries {
		if to := e.Request.Node; e.Index > r.Log.Durable && !slices.Contains(done, to) {
			r.Send(to, core.AppendReply{Success: true, Match: r.Log.Last()})
			done = append(done, to)
		}
	}
}

// commitEarly applies the commit rule at a follower, using the copies that it knows of.
func (r *replica) commitEarly() {
	if r.Commit == r.Log.Last() || !r.HasLeadersLog() {
		return
	}
	reached := core.Reached(r.Config, func(id NodeID) Index {
		switch id {
		case r.ID:
			return r.Log.Durable
		case r.Following().Leader:
			return r.Log.Last()
		}
		return r.earlyCommit.match[id]
	})
	if !r.earlyCommit.isOn { // reads then rely on the leader, which covers only this index
		reached = min(reached, r.earlyCommit.told)
	}
	r.CommitTo(reached)
}
