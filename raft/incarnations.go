package raft

import (
	"slices"

	"maelraft/raft/core"
)

// A voter that has lost its storage can return under its ID only if all other voters answer it
// (recovery.go). It can always keep its name: once the old member is removed, it joins as a new
// incarnation, such as "n3@00000000000000a7" (NodeID.WithIncarnation). The incarnation of a member
// lasts as long as its storage, whereas Saved.Lives counts the restarts on that storage.
//
// Safety needs no new rule: Raft compares whole IDs, so two incarnations are two nodes, and the
// votes and acknowledgements of one never count for the other. The rules of this file let a
// transport route by name, and keep an old storage that is started again from disturbing others.

// isForOtherIncarnation reports whether a message was meant for another node with the same name.
func (r *replica) isForOtherIncarnation(m *Message) bool {
	return m.To != r.ID && m.To.Name() == r.ID.Name()
}

// takesName reports whether a change adds a node under the name of a member, or two nodes under
// one name. A replaced voter counts, because it stays a member during the joint configuration.
func takesName(current, target *Configuration) bool {
	members := current.Members()
	for _, added := range except(target.Members(), members) {
		if slices.ContainsFunc(members, func(id NodeID) bool { return id.Name() == added.Name() }) {
			return true
		}
		members = append(members, added)
	}
	return false
}

// isFromReplaced reports whether the node ignores a message because another incarnation has taken
// the sender's name. The sender's term, which may be any, would otherwise depose the leader.
//
// It may be this node that is out of date, and the sender that is the newer incarnation. So the
// node ignores nothing while it has no leader, and never ignores a leader.
func (r *replica) isFromReplaced(m core.Message) bool {
	if r.Config.Member(m.From) || r.Config.Named(m.From.Name()) == "" {
		return false
	}
	switch m.Body.(type) {
	case core.AppendRequest, InstallSnapshot:
		return false
	}
	return r.LeaderID() != "" && r.LeaderID() != m.From
}
