package monitor

import (
	"cmp"
	"errors"
	"slices"
	"strings"
)

// NodeStatus has the fields of status_ok that monitoring needs. Older releases lack some of them.
type NodeStatus struct {
	ID            string // the node's name, and its incarnation if it has joined
	Role          string
	HasLeader     bool `json:"has_leader"`
	Term          uint64
	Last          uint64
	Commit        uint64
	Applied       uint64
	DataBytes     int64  `json:"data_bytes"`
	StateBytes    *int64 `json:"state_bytes"`
	StateLimit    *int64 `json:"state_limit_bytes"`
	Failed        bool
	Full          bool
	Configuration *Configuration
}

// Configuration is the membership as a node reports it, by name.
type Configuration struct {
	Index                                 uint64
	Voters, Outgoing, Learners, Witnesses []string
}

// Membership is the part that a node has in a Configuration.
type Membership string

// The kinds of membership.
const (
	Voter     Membership = "voter"
	Witness   Membership = "witness" // a voter without the state
	Learner   Membership = "learner"
	NonMember Membership = "none"
)

// Membership returns the part of the member with a name.
func (c *Configuration) Membership(name string) Membership {
	switch {
	case slices.Contains(c.Witnesses, name):
		return Witness
	case slices.Contains(c.Voters, name), slices.Contains(c.Outgoing, name):
		return Voter
	case slices.Contains(c.Learners, name):
		return Learner
	}
	return NonMember
}

// checkMember returns an error for a node that may be able to serve a read, but is not ready: the
// cluster cannot count on it while another node restarts.
func (s NodeStatus) checkMember(name string) error {
	if s.Configuration == nil {
		return nil
	}
	hasJoined := strings.Contains(cmp.Or(s.ID, name), "@")
	switch membership := s.Configuration.Membership(name); {
	case membership == NonMember: // it forwards reads to a member
		return errors.New("the node is not a member: it has been removed, or not been added yet")
	case membership == Learner && hasJoined:
		return errors.New("the node is joining, and is not a voter yet")
	case membership == Witness && !s.HasLeader: // it also forwards reads
		return errors.New("the witness does not hear a leader")
	}
	return nil
}
