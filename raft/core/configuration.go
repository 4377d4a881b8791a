package core

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Configuration lists the members of the cluster. During a membership change it is joint: every
// decision needs a majority of the new voters and a majority of the old ones (§6).
//
// This package only obeys the configurations that it finds in the log. The extension in
// raft/membership.go appends them.
type Configuration struct {
	Index    Index    // of the log entry that holds it; zero for the initial configuration
	Voters   []NodeID // C_new; all voters if the configuration is not joint
	Outgoing []NodeID // C_old; empty unless the configuration is joint
	Learners []NodeID // non-voting members (§6); an extension keeps them from campaigning
	// Witnesses are the current and former members that store no commands (raft/witness.go).
	Witnesses []NodeID
	// Addresses are those of the members that have one (raft/addresses.go); nil if none has.
	Addresses map[NodeID]string `json:",omitempty"`
}

// Quorum reports whether the nodes for which in returns true are a majority of the voters, and in a
// joint configuration also of the outgoing voters. Any two quorums overlap.
func (g *Configuration) Quorum(in func(NodeID) bool) bool {
	return majority(g.Voters, in) && (len(g.Outgoing) == 0 || majority(g.Outgoing, in))
}

func majority(voters []NodeID, in func(NodeID) bool) bool {
	n := 0
	for _, id := range voters {
		if in(id) {
			n++
		}
	}
	return n > len(voters)/2
}

// Reached returns the greatest value that a quorum has reached, given the value of each node. With
// matchIndex, it is the greatest N of Figure 2: "a majority of matchIndex[i] ≥ N".
func Reached[T cmp.Ordered](g *Configuration, value func(NodeID) T) T {
	reached := reachedByMajority(g.Voters, value)
	if len(g.Outgoing) > 0 {
		reached = min(reached, reachedByMajority(g.Outgoing, value))
	}
	return reached
}

func reachedByMajority[T cmp.Ordered](voters []NodeID, value func(NodeID) T) T {
	values := make([]T, 0, 8) // no allocation for up to eight voters
	for _, id := range voters {
		values = append(values, value(id))
		for i := len(values) - 1; i > 0 && values[i-1] > values[i]; i-- { // an insertion sort
			values[i-1], values[i] = values[i], values[i-1]
		}
	}
	return values[(len(values)-1)/2] // this value and all greater ones belong to a majority
}

// Members returns the voters and the learners, sorted by ID.
func (g *Configuration) Members() []NodeID {
	members := slices.Concat(g.Voters, g.Outgoing, g.Learners)
	slices.Sort(members)
	return slices.Compact(members)
}

// updateConfig makes the latest configuration in the log the current one, committed or not (§6). It
// is called when the entries after an index have changed. If a configuration was truncated with
// them, the node falls back to the previous one.
func (c *Core) updateConfig(after Index) {
	all := c.Configs
	for len(all) > 1 && all[len(all)-1].Index > after {
		all = all[:len(all)-1]
	}
	for _, e := range c.Log.Slice(after, c.Log.Last()) {
		if e.Config != nil {
			all = append(all, e.Config)
		}
	}
	for len(all) > 1 && all[1].Index <= c.Log.Base { // keep only the latest compacted one
		all = all[1:]
	}
	c.Configs = all
	if last := all[len(all)-1]; last != c.Config {
		c.Config = last
		c.addPeers()
	}
}

// String lists the members, as in "n1 n2 n3, learners n4".
func (g *Configuration) String() string {
	text := fmt.Sprint(g.Voters)
	for _, part := range []struct {
		name string
		ids  []NodeID
	}{{"outgoing", g.Outgoing}, {"learners", g.Learners}, {"witnesses", g.Witnesses}} {
		if len(part.ids) > 0 {
			text += fmt.Sprintf(", %s %v", part.name, part.ids)
		}
	}
	return strings.NewReplacer("[", "", "]", "").Replace(text)
}
