package mesh

import (
	"cmp"
	"maps"
	"slices"

	"maelraft/maelstrom/internal/backend"
)

// A node has a link with
//
//   - each member, once SetMembers has been called;
//   - each node of Config.Nodes, while this node is not a member itself, or has no leader. It may
//     be so far behind that all other members are new to it;
//   - each node that is connected to it. That may be a member of which this node has not heard yet,
//     a node that waits to be added, or a former member.

// membership is the argument of a call of SetMembers.
type membership struct {
	at     backend.Position
	byName map[string]backend.Member
}

// SetMembers opens and closes links to follow a configuration. It implements
// backend.Cluster.MembersChanged, and does not block.
func (m *Mesh) SetMembers(at backend.Position, members []backend.Member) {
	current := &membership{at: at, byName: map[string]backend.Member{}}
	for _, member := range members {
		current.byName[member.Name] = member
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.members.Store(current)
	m.updateLinks()
}

// followLeader keeps links with all of Config.Nodes while the node has no leader.
func (m *Mesh) followLeader() {
	members := m.members.Load().byName
	isOutside := func(name string) bool { return members[name].ID == "" }
	matters := !isOutside(m.cfg.Name) && slices.ContainsFunc(m.cfg.Nodes, isOutside)
	isLeaderless := matters && !m.cfg.HasLeader() // which is a request to the node
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isLeaderless = isLeaderless
	m.updateLinks()
}

// Members returns the members of the latest call of SetMembers, sorted by name.
func (m *Mesh) Members() []backend.Member {
	return slices.SortedFunc(maps.Values(m.members.Load().byName),
		func(a, b backend.Member) int { return cmp.Compare(a.Name, b.Name) })
}

// lastHello returns what a peer said in its latest handshake, or nil.
func (m *Mesh) lastHello(peer string) *hello {
	if l := m.link(peer); l != nil {
		return l.hello.Load()
	}
	return nil
}

// Address returns the best known address of a node, which may be this one, or "".
func (m *Mesh) Address(name string) string {
	if l := m.link(name); l != nil {
		if address := l.connectedAddress(); address != "" {
			return address
		}
	}
	if addresses := m.addresses(name); len(addresses) > 0 {
		return addresses[0]
	}
	return ""
}

// PeerAddresses returns the Address of each peer, and whether this node is connected to it.
func (m *Mesh) PeerAddresses() map[string]bool {
	isConnected := map[string]bool{}
	for peer, l := range m.allLinks() {
		isConnected[m.Address(peer)] = l.connectedAddress() != ""
	}
	return isConnected
}

// addresses returns the addresses at which a node may be, the most likely first.
//
// The membership's address is a candidate, with one exception. If --peers itself has moved this
// node, it describes a cluster that has moved or been copied as a whole, and its addresses replace
// the membership's. The original of a copy has the same identities, and would accept this node.
func (m *Mesh) addresses(name string) (all []string) {
	members, own := m.members.Load().byName, m.cfg.Addresses[m.cfg.Name]
	recorded := members[m.cfg.Name].Address
	isMovedByPeers := recorded != "" && recorded != own && m.cfg.Peers[m.cfg.Name] == own
	candidates := []string{members[name].Address, m.cfg.Peers[name]}
	switch {
	case name == m.cfg.Name:
		candidates = []string{cmp.Or(own, recorded)}
	case isMovedByPeers && m.cfg.Peers[name] != "":
		candidates = []string{m.cfg.Peers[name]}
	}
	if peer := m.lastHello(name); peer != nil {
		candidates = append(candidates, peer.address)
	}
	candidates = append(candidates, m.cfg.Addresses[name])
	for _, address := range candidates {
		if address != "" && !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}

// allLinks returns the links by peer. The map is never changed.
func (m *Mesh) allLinks() map[string]*link { return *m.links.Load() }

// link returns the link with a peer, or nil.
func (m *Mesh) link(peer string) *link { return m.allLinks()[peer] }

// updateLinks opens and closes links, and closes the connections of former incarnations. The caller
// holds m.mu.
func (m *Mesh) updateLinks() {
	members := m.members.Load().byName
	wanted := slices.Collect(maps.Keys(members))
	if members[m.cfg.Name].ID != m.id || m.isLeaderless {
		wanted = append(wanted, m.cfg.Nodes...)
	}
	for _, peer := range wanted {
		if peer != m.cfg.Name {
			m.openLink(peer)
		}
	}
	links := maps.Clone(m.allLinks())
	for peer, l := range links {
		l.dropStaleConnections()
		if !slices.Contains(wanted, peer) && !l.hasReceiver() {
			m.failures.Info(peer, "link closed: not a member", "to", peer)
			l.close()
			delete(links, peer)
		}
	}
	m.links.Store(&links)
}

// openLink returns the link with a peer, which it opens if there is none. The caller holds m.mu.
func (m *Mesh) openLink(peer string) *link {
	if l := m.link(peer); l != nil {
		return l
	}
	l := newLink(m, peer)
	l.setFaults(m.faultsIn[peer], m.faultsOut[peer])
	links := maps.Clone(m.allLinks())
	links[peer] = l
	m.links.Store(&links)
	if m.running != nil {
		m.startLink(l)
	}
	return l
}

// dropStaleConnections closes the connections with a node whose name now belongs to another one,
// or which has turned out to be of another fork.
func (l *link) dropStaleConnections() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if r := l.receiver; r != nil && l.mesh.checkPeer(r.from) != nil {
		r.close()
		l.receiver = nil
	}
	if s := l.sender; s != nil {
		if err := l.mesh.checkPeer(s.to); err != nil {
			s.close(err)
		}
	}
	if peer := l.hello.Load(); peer != nil && l.mesh.checkPeer(peer) != nil {
		l.hello.Store(nil)
	}
}
