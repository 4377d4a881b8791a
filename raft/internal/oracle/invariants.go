package oracle

import (
	"fmt"

	"maelraft/raft"
)

// Invariants checks the invariants of a single node, and returns the first violation or nil.
func Invariants(v *raft.View) error {
	last := v.Base + raft.Index(len(v.Log))
	if v.Base > v.Applied || v.Applied > v.Commit || v.Commit > last {
		return fmt.Errorf("indices out of order: base %d, applied %d, commit %d, last %d",
			v.Base, v.Applied, v.Commit, last)
	}
	if v.Role == raft.Leader && v.VotedFor != v.Leader {
		return fmt.Errorf("the leader of term %d voted for %q", v.Term, v.VotedFor)
	}
	for _, p := range v.Peers {
		if p.Match >= p.Next || p.Next > last+1 {
			return fmt.Errorf("%s: match %d, next %d, last %d", p.ID, p.Match, p.Next, last)
		}
	}
	return nil
}
