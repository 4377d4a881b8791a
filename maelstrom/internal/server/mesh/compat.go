package mesh

import (
	"errors"
	"fmt"
	"slices"
)

// This file is for compatibility with nodes that have fixed links: those of release 2, and
// those without Config.Dynamic. Such a node has links only with the nodes of its --peers, and a
// link needs both ends. So a member that one of them does not list stays cut off from it. That goes
// unnoticed until the cluster needs both for a majority. Other nodes need no such check.

// CheckNewMembers returns an error if adding the nodes would give the cluster two members that
// cannot have a link, as far as the running peers show.
func (m *Mesh) CheckNewMembers(nodes []string) error {
	for peer, l := range m.allLinks() {
		if err := l.refusal(); err != nil && slices.Contains(nodes, m.cfg.Name) {
			return err
		}
		g := l.peerGreeting()
		for _, node := range nodes {
			if g != nil && !slices.Contains(g.Nodes, node) && m.needsListing(peer, node) {
				return fmt.Errorf("%s has no %q among its --peers: "+
					"restart it with the longer list, or stop it if it is not a member", peer, node)
			}
		}
	}
	return nil
}

// needsListing reports whether a peer must list a node, because one of the two has fixed links.
func (m *Mesh) needsListing(peer, node string) bool {
	if node == m.cfg.Name {
		return false // CheckNewMembers sees directly whether the peer refuses this node
	}
	if !m.IsPeer(node) && !slices.Contains(m.cfg.Nodes, node) {
		return false // the request fails anyway, and the node's error for an unknown name is clearer
	}
	fixed, _ := m.MayDropAddresses([]string{peer, node})
	return len(fixed) > 0
}

// refusal returns the reason that the peer gives for refusing our link, or nil.
func (l *link) refusal() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if errors.As(l.err, new(refusedError)) {
		return l.err
	}
	return nil
}
