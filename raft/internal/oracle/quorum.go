package oracle

import "maelraft/raft"

// IsQuorum reports whether a set of nodes is a majority of the voters. A joint configuration
// requires a majority of both the old and the new voters (§6).
func IsQuorum(g *raft.Configuration, in func(raft.NodeID) bool) bool {
	return moreThanHalf(g.Voters, in) && (len(g.Outgoing) == 0 || moreThanHalf(g.Outgoing, in))
}

func moreThanHalf(voters []raft.NodeID, in func(raft.NodeID) bool) bool {
	n := 0
	for _, id := range voters {
		if in(id) {
			n++
		}
	}
	return 2*n > len(voters)
}
