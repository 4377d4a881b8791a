package core

import (
	"fmt"
	"strings"
)

// This file splits a NodeID into a name and an incarnation (raft/incarnations.go). Skip it when you
// read the paper: the algorithm compares whole IDs only.

// incarnationDigits is the length of the incarnation in an ID.
const incarnationDigits = 16

// Name returns the ID without its incarnation: "n3" for both "n3" and "n3@00000000000000a7".
//
// Only "@" and exactly 16 lowercase hexadecimal digits at the end of an ID are an incarnation. Any
// other ID, such as "raft@host1", is a plain name.
func (id NodeID) Name() string {
	at := len(id) - incarnationDigits - 1
	if at < 1 || id[at] != '@' || strings.Trim(string(id[at+1:]), "0123456789abcdef") != "" {
		return string(id)
	}
	return string(id[:at])
}

// Incarnation returns the 16 digits that follow the name, or "" if the ID is a plain name.
func (id NodeID) Incarnation() string { return strings.TrimPrefix(string(id[len(id.Name()):]), "@") }

// WithIncarnation returns the ID with the same name and the given incarnation. A node draws that
// number at random when it creates its storage, and keeps it for as long as the storage exists.
func (id NodeID) WithIncarnation(incarnation uint64) NodeID {
	return NodeID(fmt.Sprintf("%s@%0*x", id.Name(), incarnationDigits, incarnation))
}

// Named returns the member that has a name, or the empty ID if there is none.
func (g *Configuration) Named(name string) NodeID {
	for _, list := range [][]NodeID{g.Voters, g.Outgoing, g.Learners} {
		for _, id := range list {
			if id.Name() == name {
				return id
			}
		}
	}
	return ""
}
