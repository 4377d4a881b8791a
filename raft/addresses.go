package raft

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A configuration carries the addresses of its members, so that a transport can follow the
// membership. Raft replicates them and never interprets them. An address enters the configuration
// with the change that names it, and leaves with its member. Like the rest of a configuration, it
// takes effect when it is appended, so the leader can reach a new learner at once.

// MaxAddressBytes limits the length of a member's address.
const MaxAddressBytes = 512

// withAddresses returns the configuration with the given addresses in place of earlier ones, and
// without those of non-members. It modifies no map, because configurations share them.
func withAddresses(g Configuration, addresses map[NodeID]string) Configuration {
	all := map[NodeID]string{}
	maps.Copy(all, g.Addresses)
	maps.Copy(all, addresses)
	maps.DeleteFunc(all, func(id NodeID, _ string) bool { return !g.Member(id) })
	g.Addresses = all
	if len(all) == 0 {
		g.Addresses = nil
	}
	return g
}

// checkAddresses validates addresses, which may belong only to the nodes that isAllowed accepts.
// The caller prefixes the error with the map's name.
func checkAddresses(addresses map[NodeID]string, isAllowed func(NodeID) bool) error {
	for _, id := range slices.Sorted(maps.Keys(addresses)) {
		switch address := addresses[id]; {
		case !isAllowed(id):
			return fmt.Errorf("must not have an address for %q", id)
		case address == "" || len(address) > MaxAddressBytes:
			return fmt.Errorf("must have 1 to %d bytes for the address of %q, got %d",
				MaxAddressBytes, id, len(address))
		case strings.ToValidUTF8(address, "") != address:
			return fmt.Errorf("must have UTF-8 for the address of %q, got %q", id, address)
		}
	}
	return nil
}

// mayAddress reports whether a change may carry an address for a node.
func (ch Change) mayAddress(id NodeID) bool {
	switch ch.Kind {
	case SetAddresses:
		return id != ""
	case Remove, Lead:
		return false
	}
	return slices.Contains(ch.Nodes, id)
}

// addressesNonMember reports whether a change has an address for a node outside a configuration.
func (ch Change) addressesNonMember(g *Configuration) bool {
	for id := range ch.Addresses {
		if !g.Member(id) {
			return true
		}
	}
	return false
}
