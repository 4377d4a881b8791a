package node

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"maelraft/maelstrom/internal/backend"
	"maelraft/raft"
)

// roster is what the node has reported to a dynamic front end.
type roster struct {
	mu      sync.Mutex // held during a report, so that reports keep their order
	config  raft.Configuration
	members []backend.Member
	seen    map[string]bool // the names of all members since the start
}

// reportMembers tells the front end the members if they have changed. Every change of the log is
// followed by a message or a reply, so the node calls it before it sends those.
func (n *Node) reportMembers() {
	if !n.cfg.IsDynamic() {
		return
	}
	r := &n.roster
	r.mu.Lock()
	defer r.mu.Unlock()
	config := n.Status().Configuration
	if isSameConfiguration(&config, &r.config) {
		return
	}
	r.config = config
	members := n.membersOf(&config)
	if slices.Equal(members, r.members) {
		return
	}
	r.members = members
	for _, m := range members {
		r.seen[m.Name] = true
	}
	n.cfg.MembersChanged(uint64(config.Index), slices.Clone(members))
}

// isSameConfiguration compares without allocating. The index does not tell: a new leader may
// overwrite an entry.
func isSameConfiguration(a, b *raft.Configuration) bool {
	return slices.Equal(a.Voters, b.Voters) &&
		slices.Equal(a.Outgoing, b.Outgoing) &&
		slices.Equal(a.Learners, b.Learners) &&
		slices.Equal(a.Witnesses, b.Witnesses) &&
		maps.Equal(a.Addresses, b.Addresses)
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
