package raft

import (
	"time"

	"maelraft/raft/core"
)

// A witness is a voter that stores neither commands nor state. Two full nodes and a witness survive
// the loss of any one of the three. A full node that is unreachable or behind counts as that loss:
// only the leader has the commands that it commits with the witness meanwhile.
//
// A configuration has at most one witness among its voters. So with more than three voters, at
// least two full nodes have each committed command, and either of them may be lost.
//
// Voting needs only the indices and terms of the log, and a witness has those. But its copy of an
// entry cannot replace a lost one, and an entry that another voter lacks would make it deny that
// voter its vote. So a witness gets an entry only if it is committed, or if all caught-up voters
// have it and the witness's copy would commit it. It never gets an entry before the leader has
// synced it (canSendBeforeSync).
//
// A node with a witness's log must never lead. So the configuration lists all former witnesses too,
// and a witness's log starts after the entry that makes it one. Any node whose log lacks commands
// therefore knows that it is a witness.

type witnesses struct {
	*base
	lag *lag

	// urgent has, at the leader, the last request that each witness got ahead of its heartbeat.
	urgent map[NodeID]urgentRequest
}

type urgentRequest struct {
	next     Index         // the witness's nextIndex
	repeatAt time.Duration // when the same entries may be sent at once again
}

// reset starts over in a new role.
func (w *witnesses) reset() { w.urgent = map[NodeID]urgentRequest{} }

// limit returns the last index that the leader may send to a witness.
func (w *witnesses) limit() Index {
	if w.lag.isNewLeader() {
		return w.Commit
	}
	shared := w.Log.Last()
	decided := core.Reached(w.Config, func(id NodeID) Index {
		match := w.Log.Last()
		if id != w.ID && !w.Config.Witness(id) {
			match = w.Progress(id).Match
		}
		if w.lag.isCaughtUp(id) {
			shared = min(shared, match)
		}
		return match
	})
	return max(min(shared, decided), w.Commit)
}

// holdBack makes the leader send one request at a time to a witness: at once if the witness is
// needed to commit an entry, and otherwise with the next heartbeat.
func (w *witnesses) holdBack() {
	for _, p := range w.Peers() {
		if w.Config.Witness(p.ID) {
			p.Probing = true
			if w.needsUrgentRequest(p) {
				w.urgent[p.ID] = urgentRequest{p.Next, w.Now + w.Heartbeat}
				w.SendSoon(p)
			}
		}
	}
}

// needsUrgentRequest reports whether a witness must get entries before its next heartbeat.
func (w *witnesses) needsUrgentRequest(p *core.Progress) bool {
	if last := w.limit(); last <= w.Commit || p.Next > last {
		return false // its copy would commit nothing
	}
	if p.Paused {
		return false // the last request is still in flight
	}
	// A busy witness replies without taking the entries (backlog.go), and the network may duplicate
	// a reply. If each such reply caused a request, the messages would multiply.
	previous := w.urgent[p.ID]
	return p.Next != previous.next || w.Now >= previous.repeatAt
}

// stripRequests removes the commands, and the entries beyond the limit, from requests to witnesses.
// In place of the log up to the entry that makes it a witness, a node gets an empty snapshot, once
// that entry is committed.
func (w *witnesses) stripRequests(messages []core.Message) {
	if len(w.Config.Witnesses) == 0 {
		return
	}
	for i, m := range messages {
		request, ok := m.Body.(core.AppendRequest)
		switch {
		case !ok || !w.Config.Witness(m.To):
		case m.Term != w.Term:
			// This is an empty request from probeWitness, and the node has been deposed since. A
			// snapshot could now have a later term than the message.
		case request.PrevIndex >= w.Log.Base && w.ConfigAt(request.PrevIndex).Witness(m.To):
			messages[i].Body = w.strip(request)
		case w.ConfigAt(w.Applied).Witness(m.To):
			messages[i].Body = w.emptySnapshot()
		default:
			messages[i].Body = core.AppendRequest{}
		}
	}
}

func (w *witnesses) strip(m core.AppendRequest) core.AppendRequest {
	entries := m.Entries
	last := w.limit()
	m.Entries = nil
	for _, e := range entries {
		if e.Index <= last {
			m.Entries = append(m.Entries, Entry{Index: e.Index, Term: e.Term, Config: e.Config})
		}
	}
	return m
}

// emptySnapshot returns an InstallSnapshot that covers all applied entries and has no state. A
// witness gets it in place of those entries.
func (w *witnesses) emptySnapshot() any {
	return InstallSnapshot{Index: w.Applied, Term: w.AppliedTerm(), Config: *w.ConfigAt(w.Applied)}
}
