package driver

import (
	"errors"
	"fmt"
	"strings"

	"maelraft/raft"
)

// RecoveryError is added to the error of a request at a node that has started on an empty storage,
// and still waits for other nodes (raft.UnknownStart).
type RecoveryError struct {
	// Awaited are the nodes that have not answered. If there are none, the node waits for a leader.
	Awaited []raft.NodeID
}

// Error implements error.
func (e *RecoveryError) Error() string {
	const start = "this node has started without data, and waits for "
	if len(e.Awaited) == 0 {
		return start + "a leader, which only a majority with data can elect"
	}
	var names []string
	for _, id := range e.Awaited {
		names = append(names, string(id))
	}
	return start + strings.Join(names, ", ") + " to answer"
}

// withRecovery adds a RecoveryError to the error of a request that no leader has served.
func (d *Driver[C, R]) withRecovery(err error) error {
	if !errors.Is(err, raft.ErrUnavailable) && !errors.Is(err, raft.ErrUnknown) {
		return err
	}
	s := d.replica.Node.Status()
	waits := raft.IsRecovering(s.VotedFor) || len(s.Awaited) > 0
	if !waits || s.HasLeader || s.Failed {
		return err
	}
	return fmt.Errorf("%w: %w", err, &RecoveryError{s.Awaited})
}
