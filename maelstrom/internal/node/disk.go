package node

import (
	"context"
	"fmt"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/request"
	"maelraft/raft/driver"
)

// dataDir returns the directory of the node's storage, or "" if it has none.
func (n *Node) dataDir() string {
	if disk, ok := n.cfg.Storage.(interface{ Dir() string }); ok {
		return disk.Dir()
	}
	return ""
}

// disk returns the problem with the node's disk, or nil if there is none.
func (n *Node) disk() *backend.Disk {
	t := n.replica.Trouble()
	if t.Kind == "" {
		return nil
	}
	return &backend.Disk{Trouble: string(t.Kind), Dir: n.dataDir(), Cause: t.Err.Error()}
}

// unrepaired returns an error if the node's log is known to be damaged.
func (n *Node) unrepaired() error {
	if t := n.replica.Trouble(); t.Kind == driver.StorageDamaged {
		return fmt.Errorf("the node could not repair its log, and will not start again: %w", t.Err)
	}
	return nil
}

// awaitRepair keeps a node that stops from taking the only intact copy of its data with it.
func (n *Node) awaitRepair(ctx context.Context) {
	for n.unrepaired() != nil && ctx.Err() == nil {
		time.Sleep(10 * time.Millisecond)
	}
}

// waitsForHungDisk reports whether a request would wait for a disk that hangs. Such a request is
// refused before the driver has it, so the client knows at once that it can go to another node.
func (n *Node) waitsForHungDisk(r *request.Request) bool {
	if n.replica.Trouble().Kind != driver.StorageHung {
		return false
	}
	return r.Kind != 0 || r.Type == backend.TypeBarrier || r.Type == backend.TypeTransfer ||
		n.isMembershipChange(r)
}

var diskHangs = request.Rejected(official.TemporarilyUnavailable,
	"not executed: this node's disk hangs")
