package wire

import (
	"slices"

	"maelraft/raft"
	"maelraft/raft/core"
)

// IsGuarded reports whether a command is one that release 87d5c25 must never receive, because it
// would skip the command and diverge. A codec marks such a command by making it a JSON array.
//
// With JSONCommands, a message that carries one has the member "guarded" in place of "message".
// That release cannot read it, so its log ends before the command until the node is upgraded.
func IsGuarded(command []byte) bool { return len(command) > 0 && command[0] == '[' }

func hasGuarded(body any) bool {
	switch m := body.(type) {
	case core.AppendRequest:
		return slices.ContainsFunc(m.Entries, func(e raft.Entry) bool { return IsGuarded(e.Command) })
	case raft.ProposeRequest:
		return slices.ContainsFunc(m.Commands, func(c raft.Command) bool { return IsGuarded(c.Command) })
	}
	return false
}
