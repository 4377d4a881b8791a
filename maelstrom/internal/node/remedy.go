package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"maelraft/maelstrom/internal/backend"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

// remedy says what to do about the cause of a failure. The node's log, its status, its probes and
// the error of its process all show this text. A supervisor may restart the node whatever the text
// says, so it also says when that is of no use.
func (n *Node) remedy(cause error) string {
	var entry *driver.EntryError
	switch {
	case n.dataDir() == "":
		return "This node has no data directory to repair. Correct the cause, and start a new cluster"
	case errors.Is(cause, driver.ErrSnapshot):
		return "A plain restart fails at the same entry. Use a version of the service that executes " +
			"it, or whose Snapshot works"
	case errors.As(cause, &entry):
		return "A plain restart fails at the same entry. Use a version of the service that executes " +
			"it; or, if no node has executed it, restart every node with --skip-entries " +
			skipList(n.cfg.SkipEntries, entry.Index) + " (under serve, after --)"
	case errors.As(cause, new(*raft.ConflictError)):
		return "Do not restart the node, which may have the last copy of acknowledged writes: stop " +
			"it, and run 'backup --offline --allow-removed' on its directory"
	case errors.Is(cause, driver.ErrRestore):
		return "A plain restart fails again. Keep the directory, and use a version of the service " +
			"that can restore the snapshot"
	case isLogLost(cause):
		advice := backend.Advice(n.cfg.CannotJoin || !n.cfg.IsDynamic())
		return "A restart cannot bring the log back. Before you stop the node, save its state " +
			"with 'backup --allow-stale'. Then " + advice
	case errors.Is(cause, driver.ErrStorage):
		return "Repair the disk, and restart the node. If no other node has the data, first save " +
			"it with 'backup --allow-stale'"
	}
	return "The node's log has the stack. A restart loses nothing, but if the state causes the " +
		"panic, only a corrected program gets past it"
}

// hungRemedy says what to do about a call of the service that has not returned.
const hungRemedy = "If the call is not merely slow, restart the node with a corrected version of " +
	"the service. SIGQUIT ends the node, and prints where the call is"

func isLogLost(cause error) bool {
	isGone := errors.Is(cause, wal.ErrDeleted) || errors.Is(cause, fs.ErrNotExist)
	return isGone && errors.Is(cause, driver.ErrStorage)
}

// withRemedy adds the remedy to the cause of a failure.
func (n *Node) withRemedy(cause error) error {
	return fmt.Errorf("%w. %s", cause, n.remedy(cause))
}

// logFailure waits until the node has stopped, or logs the remedy when it fails.
func (n *Node) logFailure() {
	var known driver.Leadership
	var err error
	for err == nil {
		known, err = n.replica.WaitForLeaderChange(context.Background(), known)
	}
	if !errors.Is(err, driver.ErrStopped) {
		n.cfg.Log.Error("this node has failed", "error", err, "remedy", n.remedy(err))
	}
}
