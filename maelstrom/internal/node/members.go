package node

import (
	"cmp"
	"slices"
	"sync"

	"maelraft/maelstrom/internal/backend"
	"maelraft/raft"
)

// roster is what the node has reported to a dynamic front end.
type roster struct {
	mu      sync.Mutex // held during a report, so that reports keep their order
	at      backend.Position
	members []backend.Member
	seen    map[string]bool // the names of all members since the start
}

// reportMembers tells the front end the members if their position has changed. Every change of the
// log is followed by a message or a reply, so the node calls it before it sends those.
func (n *Node) reportMembers() {
	if !n.cfg.IsDynamic() {
		return
	}
	r := &n.roster
	r.mu.Lock()
	defer r.mu.Unlock()
	status := n.Status()
	at := backend.Position{Term: uint64(status.LastTerm), Index: uint64(status.Configuration.Index)}
	if at == r.at && r.members != nil { // the logs of one last term agree on each configuration
		return
	}
	r.at = at
	r.members = n.membersOf(&status.Configuration)
	for _, m := range r.members {
		r.seen[m.Name] = true
	}
	n.cfg.MembersChanged(at, slices.Clone(r.members))
}

// nodes returns the names of the members and of the nodes known at the start.
func (n *Node) nodes() []string {
	n.roster.mu.Lock()
	defer n.roster.mu.Unlock()
	return n.cfg.NodesWith(n.roster.members)
}

// hasBeenMember reports whether this node has seen a member of that name since it started.
func (n *Node) hasBeenMember(name string) bool {
	n.roster.mu.Lock()
	defer n.roster.mu.Unlock()
	return n.roster.seen[name]
}

// idOf returns the ID that probably belongs to a name: that of the leader, which a node that is
// behind may not know as a member, or that of a member, or else the plain name.
func (n *Node) idOf(name string, status *raft.Status) raft.NodeID {
	c := &status.Configuration
	for _, ids := range [][]raft.NodeID{{status.Leader}, c.Voters, c.Outgoing, c.Learners} {
		for _, id := range ids {
			if n.name(id) == name {
				return id
			}
		}
	}
	return raft.NodeID(name)
}

// membersOf returns the members of a configuration, sorted by name.
func (n *Node) membersOf(c *raft.Configuration) []backend.Member {
	var members []backend.Member
	for _, id := range c.Members() {
		members = append(members, backend.Member{
			Name: n.name(id), ID: string(id), Address: c.Addresses[id], Role: roleOf(c, id),
		})
	}
	slices.SortFunc(members, func(a, b backend.Member) int { return cmp.Compare(a.Name, b.Name) })
	return members
}

func roleOf(c *raft.Configuration, id raft.NodeID) backend.Role {
	switch {
	case !c.Votes(id):
		return backend.RoleLearner
	case !slices.Contains(c.Voters, id):
		return backend.RoleLeaving
	case c.Witness(id):
		return backend.RoleWitness
	}
	return backend.RoleVoter
}

// describeMembers returns a configuration as replies show it.
func (n *Node) describeMembers(c *raft.Configuration) backend.Configuration {
	d := backend.Configuration{
		Index:  uint64(c.Index),
		Voters: n.names(c.Voters), Outgoing: n.names(c.Outgoing), Learners: n.names(c.Learners),
	}
	for _, id := range c.Witnesses {
		if c.Votes(id) {
			d.Witnesses = append(d.Witnesses, n.name(id))
		}
	}
	if n.cfg.IsDynamic() {
		d.Members = n.membersOf(c)
	}
	return d
}

func (n *Node) names(ids []raft.NodeID) (names []string) {
	for _, id := range ids {
		names = append(names, n.name(id))
	}
	return names
}
