package monitor

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"maelraft/maelstrom/internal/backend"
)

var errJoining = errors.New("the node is joining, and is not a voter yet")

// visible returns a status as the probes may show it. The text of a panic or of an error in the
// service's code may quote a command or the state.
func (p Probes) visible(s backend.Status) backend.Status {
	if !p.hidesData {
		return s
	}
	const where = "its log and 'maelraft status' have the cause"
	s.Failure = where
	if s.FailedEntry != 0 {
		s.Failure = fmt.Sprintf("it cannot execute the committed command at index %d; %s",
			s.FailedEntry, where)
	}
	if s.SnapshotError != "" {
		s.SnapshotError = "the node's last snapshot has failed; " + where
	}
	return s
}

// checkFailure returns an error for a node that has failed.
func checkFailure(s backend.Status) error {
	if text := s.DescribeFailure(); text != "" {
		return errors.New(text)
	}
	return nil
}

// checkMember returns an error for a node that may be able to serve a read, but is not ready: the
// cluster cannot count on it while another node restarts.
// isJoining says that the cluster has admitted the node, which its log may not show yet.
func checkMember(s backend.Status, name string, isJoining bool) error {
	if s.Configuration == nil {
		return nil
	}
	id, members := cmp.Or(s.ID, name), s.Configuration.AllMembers()
	_, incarnation := backend.SplitID(id)
	isReceiving := len(s.Transfers) > 0 && s.Transfers[0].Direction == backend.In
	switch i := slices.IndexFunc(members, func(m backend.Member) bool { return m.ID == id }); {
	case i < 0 && isReceiving: // a leader sends a snapshot only to a member
		return errors.New("the node is joining, and " + s.Transfers[0].String())
	case i < 0 && isJoining:
		return errJoining
	case i < 0: // it forwards reads to a member
		return errors.New("the node is not a member: it has been removed, or not been added yet")
	case members[i].Role == backend.RoleLearner && incarnation != "":
		return errJoining
	case members[i].Role == backend.RoleWitness && !s.HasLeader: // it also forwards reads
		return errors.New("the witness has no leader")
	}
	return nil
}
