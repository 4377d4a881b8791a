package raft

import "maelraft/raft/core"

// A witness is a voter that stores neither commands nor state. Two other nodes and a witness
// survive the loss of any one of the three. A node that the leader does not reach is as good as
// lost: what the leader and the witness commit meanwhile, only the leader can continue from.
//
// There is one witness at most. So of more than three voters, two at least have each command that
// is committed, and the loss of one of the two does no harm.
//
// To vote, a node needs the indices and terms of the log, and a witness has those. But its copy of
// an entry cannot replace a lost one, and with an entry that another voter lacks it would have to
// refuse that voter its vote. So a witness gets only what is committed, or what all have that keep
// up and its own copy commits, and never before the leader has it on disk (needNotWait).
//
// No leader could continue from its log. So the configuration remembers all who ever were
// witnesses, and what a witness has begins after the entry that names it: whoever has a log without
// commands knows that it is a witness.

// forWitnesses returns up to where witnesses may have the leader's log.
func (r *replica) forWitnesses() Index {
	if r.isNewLeader() {
		return r.Commit
	}
	shared := r.Log.Last()
	decided := core.Reached(r.Config, func(id NodeID) Index {
		match := r.Log.Last()
		if id != r.ID && !r.Config.Witness(id) {
			match = r.Progress(id).Match
		}
		if r.isCaughtUp(id) {
			shared = min(shared, match)
		}
		return match
	})
	return max(min(shared, decided), r.Commit)
}

// holdWitnessesBack lets the leader send one request at a time to a witness: at once if it is
// needed to commit something, else with the next heartbeat.
func (r *replica) holdWitnessesBack() {
	for _, p := range r.Peers() {
		if r.Config.Witness(p.ID) {
			p.Probing = true
			if last := r.forWitnesses(); last > r.Commit && p.Next <= last && p.HeardAt > p.SentAt {
				r.SendSoon(p)
			}
		}
	}
}

// stripForWitnesses removes from the requests to witnesses what they must not get. In front of the
// entry that names it, a witness gets a snapshot without a state, when the entry is committed.
func (r *replica) stripForWitnesses(messages []core.Message) {
	for i, m := range messages {
		request, ok := m.Body.(core.AppendRequest)
		switch {
		case !ok || !r.Config.Witness(m.To):
		case request.PrevIndex >= r.Log.Base && r.ConfigAt(request.PrevIndex).Witness(m.To):
			messages[i].Body = r.strip(request)
		case r.ConfigAt(r.Applied).Witness(m.To):
			messages[i].Body = r.insteadOfLog()
		default:
			messages[i].Body = core.AppendRequest{}
		}
	}
}

func (r *replica) strip(m core.AppendRequest) core.AppendRequest {
	entries, last := m.Entries, r.forWitnesses()
	m.Entries = nil
	for _, e := range entries {
		if e.Index <= last {
			m.Entries = append(m.Entries, Entry{Index: e.Index, Term: e.Term, Config: e.Config})
		}
	}
	return m
}
