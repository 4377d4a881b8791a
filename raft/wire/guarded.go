package wire

import (
	"slices"

	"maelraft/raft"
	"maelraft/raft/core"
)

// IsGuarded reports whether a command is one that release 2 must never receive, because it
// would skip the command and diverge. A codec marks such a command by making it a JSON array.
//
// With JSONCommands, a message that carries one has the member "guarded" in place of "message".
// That release cannot read it, so its log ends before the command until the node is upgraded.
func IsGuarded(command []byte) bool { return len(command) > 0 && command[0] == '[' }

// isGuarded reports whether a message is hidden from release 2.
func isGuarded(body any, commands Commands) bool {
	if hasAddresses(body) {
		return true
	}
	return commands == JSONCommands && hasGuarded(body)
}

// hasAddresses reports whether a message carries members' addresses. That release would drop them:
// as a leader it would make another change than the requested one, and as a follower it would store
// another configuration than the leader's.
func hasAddresses(body any) bool {
	switch m := body.(type) {
	case core.AppendRequest:
		return slices.ContainsFunc(m.Entries, func(e raft.Entry) bool {
			return e.Config != nil && len(e.Config.Addresses) > 0
		})
	case raft.InstallSnapshot:
		return len(m.Config.Addresses) > 0
	case raft.ProposeRequest:
		return slices.ContainsFunc(m.Commands, func(c raft.Command) bool {
			return c.Change != nil && len(c.Change.Addresses) > 0
		})
	}
	return false
}

func hasGuarded(body any) bool {
	switch m := body.(type) {
	case core.AppendRequest:
		return slices.ContainsFunc(m.Entries, func(e raft.Entry) bool { return IsGuarded(e.Command) })
	case raft.ProposeRequest:
		return slices.ContainsFunc(m.Commands, func(c raft.Command) bool { return IsGuarded(c.Command) })
	}
	return false
}
