package raft

import "maelraft/raft/core"

// base is what every extension may use. It holds the state of no extension, and calls none.
type base struct {
	core.Core
	settings Settings
	logLines []logLine // for the log handler, after the mutex is released
}

// role returns the node's role, and the leader of its term if it knows one.
func (b *base) role() (Role, NodeID) {
	switch role := b.Role.(type) {
	case *core.Leader:
		return Leader, b.ID
	case *core.Follower:
		return Follower, role.Leader
	}
	return Candidate, ""
}

// follows reports whether the node is a follower of the given leader in the current term.
func (b *base) follows(leader NodeID) bool {
	f := b.Following()
	return f != nil && f.Leader == leader
}

// AppliedTerm returns the term of the last entry that has been applied. If it is the current term,
// the node has applied all that was committed in earlier ones (§8).
func (b *base) AppliedTerm() Term { term, _ := b.Log.Term(b.Applied); return term }

// ConfigAt returns the configuration that is current at an index of the log.
func (b *base) ConfigAt(i Index) *Configuration { return core.InForce(b.Configs, i) }

// hasCommittedConfig reports whether the node leads, and knows its configuration to be committed.
// It must have committed an entry of its own term: until then, an uncommitted configuration of an
// earlier leader could still win.
func (b *base) hasCommittedConfig() bool {
	return b.Leading() != nil && b.AppliedTerm() == b.Term && b.Applied >= b.Config.Index
}
