package monitor

import (
	"cmp"
	"errors"
	"slices"

	"maelraft/maelstrom/internal/backend"
)

// NodeStatus has the fields of status_ok that monitoring needs. Older releases lack some of them.
type NodeStatus struct {
	ID            string // see backend.MemberID
	Role          string
	Leader        string
	HasLeader     bool `json:"has_leader"`
	Term          uint64
	Last          uint64
	LastTerm      uint64 `json:"last_term"`
	Applied       uint64
	DataBytes     int64  `json:"data_bytes"`
	StateBytes    *int64 `json:"state_bytes"`
	StateLimit    *int64 `json:"state_limit_bytes"`
	Failed        bool
	Full          bool
	Configuration *backend.Configuration
}

// Members returns the members that the node knows, sorted by name, or nil if it reports none.
func (s NodeStatus) Members() []backend.Member {
	c := s.Configuration
	if c == nil {
		return nil
	}
	if len(c.Members) > 0 {
		return c.Members
	}
	// Release 87d5c25, and a node on stdin and stdout, report only the lists of names.
	names := slices.Concat(c.Voters, c.Outgoing, c.Learners)
	slices.Sort(names)
	var members []backend.Member
	for _, name := range slices.Compact(names) {
		members = append(members, backend.Member{Name: name, ID: name, Role: roleOf(name, c)})
	}
	return members
}

func roleOf(name string, c *backend.Configuration) backend.Role {
	switch {
	case slices.Contains(c.Witnesses, name):
		return backend.RoleWitness
	case slices.Contains(c.Voters, name):
		return backend.RoleVoter
	case slices.Contains(c.Outgoing, name):
		return backend.RoleLeaving
	}
	return backend.RoleLearner
}

// checkMember returns an error for a node that may be able to serve a read, but is not ready: the
// cluster cannot count on it while another node restarts.
func (s NodeStatus) checkMember(name string) error {
	if s.Configuration == nil {
		return nil
	}
	id, members := cmp.Or(s.ID, name), s.Members()
	_, incarnation := backend.SplitID(id)
	switch i := slices.IndexFunc(members, func(m backend.Member) bool { return m.ID == id }); {
	case i < 0: // it forwards reads to a member
		return errors.New("the node is not a member: it has been removed, or not been added yet")
	case members[i].Role == backend.RoleLearner && incarnation != "":
		return errors.New("the node is joining, and is not a voter yet")
	case members[i].Role == backend.RoleWitness && !s.HasLeader: // it also forwards reads
		return errors.New("the witness does not hear a leader")
	}
	return nil
}
