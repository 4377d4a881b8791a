package node

import (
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
