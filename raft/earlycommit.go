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
	*base

	isOn  bool             // the leader of this term has enabled early commit
	match map[NodeID]Index // the last index that each peer has acknowledged to this node
	told  Index            // the last index that the leader has reported as synced
}

// reset starts over in a new role. At a follower, early commit is off until a request from the
// leader turns it on.
func (ec *earlyCommit) reset() {
	ec.isOn = ec.Leading() != nil && !ec.settings.NoEarlyCommit && !ec.settings.Leases
	ec.match = map[NodeID]Index{}
	ec.told = 0
}

// followersCommit reports whether followers commit entries too, and perhaps before the leader does.
func (ec *earlyCommit) followersCommit() bool { return ec.isOn }

// reportedSynced returns the synced index that the leader has reported. Followers may have
// committed up to there before the leader has.
func (ec *earlyCommit) reportedSynced() Index { return ec.told }

// decidesWith reports whether the leader and a node form a quorum, and the leader lets that node
// commit by reporting its own synced index (Message.Told).
func (ec *earlyCommit) decidesWith(id NodeID) bool {
	if ec.isOn {
		return false // followers commit without being told
	}
	if ec.settings.Leases {
		return false // reads under the lease would have to wait for what the other node commits
	}
	if !ec.hasCommittedConfig() || id == ec.ID || !ec.Config.Votes(id) {
		return false
	}
	return ec.Config.Quorum(func(voter NodeID) bool { return voter == id || voter == ec.ID })
}

// handle records the leader's setting, and how much of the log the sender has on disk. The setting
// is taken only from an AppendRequest: a restarted leader, whose settings may have changed, sends
// none in its old term, although followers may still regard it as the leader.
func (ec *earlyCommit) handle(m *Message) {
	_, leads := m.Body.(core.AppendRequest)
	if f := ec.Following(); leads && f != nil && m.Term == ec.Term {
		ec.isOn = m.EarlyCommit
	}
	if reply, ok := m.Body.(core.AppendReply); ok && reply.Success && m.Term == ec.Term {
		ec.recordMatch(m.From, reply.Match)
	}
	if m.Told > ec.told && m.Term == ec.Term {
		ec.told = m.Told
		ec.commitEarly()
	}
}

// recordMatch records that a node has the leader's log up to an index.
func (ec *earlyCommit) recordMatch(id NodeID, i Index) {
	if ec.Following() == nil {
		return // a leader counts with matchIndex
	}
	match := ec.match
	match[id] = max(match[id], i)
	ec.commitEarly()
}

// notifyProposers tells each proposer that forms a majority with the leader that the leader has
// synced its entries.
func (ec *earlyCommit) notifyProposers(saved []Entry) {
	for _, e := range saved {
		if ec.decidesWith(e.Request.Node) {
			ec.told = e.Index
			ec.SendSoon(ec.Progress(e.Request.Node))
		}
	}
}

// canSendBeforeSync reports whether the messages of a batch may be sent before its update is
// durable (thesis §10.2.1). That holds for a leader's AppendRequests when early commit is off,
// because no node counts the leader's copy until it is synced. Configuration entries are excluded,
// because followers act on them at once.
func (ec *earlyCommit) canSendBeforeSync(b *Batch) bool {
	isConfig := func(e Entry) bool { return e.Config != nil }
	// A witness's copy cannot replace the leader's, so the leader must not lose what a witness has.
	needsSync := func(m Message) bool {
		request, ok := m.Body.(core.AppendRequest)
		if !ok {
			return true
		}
		return len(request.Entries) > 0 && ec.Config.Witness(m.To)
	}
	if ec.Leading() == nil || ec.isOn || len(b.Messages) == 0 {
		return false
	}
	if b.HardState != nil || b.Lives != 0 || b.LeaseFree != nil {
		return false // the messages may depend on these
	}
	return !slices.ContainsFunc(b.Entries, isConfig) && !slices.ContainsFunc(b.Messages, needsSync)
}

// acknowledgeToProposers acknowledges new entries to their proposers as well as to the leader.
func (ec *earlyCommit) acknowledgeToProposers(m core.Message) {
	request, ok := m.Body.(core.AppendRequest)
	if !ok || len(ec.Config.Voters) <= 3 || !ec.isOn || !ec.HasLeadersLog() {
		return
	}
	done := []NodeID{"", ec.ID, m.From}
	for _, e := range request.Entries {
		if to := e.Request.Node; e.Index > ec.Log.Durable && !slices.Contains(done, to) {
			ec.Send(to, core.AppendReply{Success: true, Match: ec.Log.Last()})
			done = append(done, to)
		}
	}
}

// commitEarly applies the commit rule at a follower, using the copies that it knows of.
func (ec *earlyCommit) commitEarly() {
	if ec.Commit == ec.Log.Last() || !ec.HasLeadersLog() {
		return
	}
	reached := core.Reached(ec.Config, func(id NodeID) Index {
		switch id {
		case ec.ID:
			return ec.Log.Durable
		case ec.Following().Leader:
			return ec.Log.Last()
		}
		return ec.match[id]
	})
	if !ec.isOn { // reads then rely on the leader, which covers only this index
		reached = min(reached, ec.told)
	}
	ec.CommitTo(reached)
}
