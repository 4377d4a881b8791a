package backend

import (
	"fmt"

	"maelraft/internal/base/size"
)

// Transfer is a snapshot that a node sends or receives, in the field transfers of status_ok.
type Transfer struct {
	Peer      string `json:"peer"`
	Direction string `json:"direction"` // In or Out
	Index     uint64 `json:"index"`
	Received  int64  `json:"received_bytes"`
	Size      int64  `json:"size_bytes"`
}

// The values of Transfer.Direction.
const In, Out = "in", "out"

// Percent returns how much of the snapshot has arrived, rounded down.
func (t Transfer) Percent() int64 {
	if t.Size == 0 {
		return 100
	}
	return 100 * t.Received / t.Size
}

// String describes the transfer for an operator, with its node as the subject.
func (t Transfer) String() string {
	progress := fmt.Sprintf("%d %% of %s", t.Percent(), size.Format(t.Size))
	switch {
	case t.Direction == Out:
		return "sends a snapshot to " + t.Peer + ": " + progress
	case t.Received < t.Size:
		return "receives a snapshot from " + t.Peer + ": " + progress
	}
	return "restores a snapshot of " + size.Format(t.Size)
}
