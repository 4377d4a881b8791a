package raft

import (
	"slices"

	"maelraft/raft/core"
)

// Early commit: a follower finds out by itself what is committed, and can answer its clients one
// message delay earlier than if its leader had to tell it.
//
// An entry of the present term is committed when a majority has it on disk (§5.4.2), whoever
// counts. A follower knows that it has the entry, and that the leader has it. Of three nodes that
// is a majority. Of more, others acknowledge a command also to the node that has proposed it.
//
// Its price is that the leader must have on disk what it sends. Where syncs take longer than
// messages, it is better to send first. Then only the leader commits, but for one case: if it is a
// majority together with the node that has proposed an entry, it says when it has that on disk.
//
// And reads pay. Clients may have answers that rest on entries which the leader does not know to be
// committed. So a read may have to wait for entries that are still under way. A leader that does
// not want that says so with its requests. With a lease it does not.

type earlyCommit struct {
	isOn  bool             // the leader of the term wants it
	match map[NodeID]Index // up to where others have acknowledged the log to this node
	told  Index            // up to where the leader has said that it has what it sent first
}

// startEarlyCommit forgets the term before. A follower waits for the leader's word.
func (r *replica) startEarlyCommit() {
	isOn := r.Leading() != nil && !r.settings.NoEarlyCommit && !r.settings.Leases
	r.earlyCommit = earlyCommit{isOn: isOn, match: map[NodeID]Index{}}
}

// noteAcknowledgement takes in what the leader wants, and what another follower has on disk. Only
// an AppendRequest says what the leader wants: a node that has been started again, perhaps with
// other settings, does not lead any more, but may still be taken for the leader.
func (r *replica) noteAcknowledgement(m Message) {
	_, leads := m.Body.(core.AppendRequest)
	if f := r.Following(); leads && f != nil && m.Term == r.Term {
		r.earlyCommit.isOn = m.EarlyCommit
	}
	if reply, ok := m.Body.(core.AppendReply); ok && reply.Success && m.Term == r.Term {
		r.noteMatch(m.From, reply.Match)
	}
	if m.Told > r.earlyCommit.told && m.Term == r.Term {
		r.earlyCommit.told = m.Told
		r.commitEarly()
	}
}

// noteMatch notes that a node has the leader's log up to an index.
func (r *replica) noteMatch(id NodeID, i Index) {
	match := r.earlyCommit.match
	match[id] = max(match[id], i)
	r.commitEarly()
}

// tellProposers tells nodes that the leader has on disk what they have proposed.
func (r *replica) tellProposers(saved []Entry) {
	for _, e := range saved {
		if r.decidesWith(e.Request.Node) {
			r.earlyCommit.told = e.Index
			r.SendSoon(r.Progress(e.Request.Node))
		}
	}
}

// needNotWait reports whether the messages of a batch may go out before its update is on disk
// (thesis §10.2.1): a leader's, without early commit, if they bring commands and promise nothing.
// Nobody counts its copy before that is there. But others go by a configuration at once.
func (r *replica) needNotWait(b *Batch) bool {
	configures := func(e Entry) bool { return e.Config != nil }
	promises := func(m Message) bool { // with what a witness has, its leader must be able to go on
		request, ok := m.Body.(core.AppendRequest)
		return !ok || len(request.Entries) > 0 && r.Config.Witness(m.To)
	}
	if r.Leading() == nil || r.earlyCommit.isOn || len(b.Messages) == 0 {
		return false
	}
	if b.HardState != nil || b.Lives != 0 || b.LeaseFree != nil {
		return false // the messages may depend on these
	}
	return !slices.ContainsFunc(b.Entries, configures) && !slices.ContainsFunc(b.Messages, promises)
}

// acknowledgeToProposers acknowledges new entries to the nodes that have proposed them, too.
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

// commitEarly applies the commit rule to what the follower knows.
func (r *replica) commitEarly() {
	if !r.HasLeadersLog() {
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
	if !r.earlyCommit.isOn { // then reads ask the leader, which knows of nothing else
		reached = min(reached, r.earlyCommit.told)
	}
	r.CommitTo(reached)
}
