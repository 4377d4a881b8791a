package node

import (
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/raft"
)

const (
	// transferInterval is the time between two looks at the transfers, for the log.
	transferInterval = time.Second
	// percentPerLine is the progress of a transfer that is worth a line.
	percentPerLine = 10
)

// describeTransfers returns transfers of snapshots as replies show them.
func (n *Node) describeTransfers(all []raft.SnapshotTransfer) (described []backend.Transfer) {
	for _, t := range all {
		peer, direction := t.To, backend.Out
		if t.To == n.cfg.Settings.ID {
			peer, direction = t.From, backend.In
		}
		described = append(described, backend.Transfer{
			Peer: n.name(peer), Direction: direction, Index: uint64(t.Index),
			Received: t.Received, Size: t.Size,
		})
	}
	return described
}

// sumTransfers adds up the transfers in one direction.
func sumTransfers(all []backend.Transfer, direction string) (received, size int64) {
	for _, t := range all {
		if t.Direction == direction {
			received, size = received+t.Received, size+t.Size
		}
	}
	return received, size
}

// logTransfers logs the progress of each transfer until the node closes. One that stalls adds no
// lines.
func (n *Node) logTransfers() {
	type route struct{ peer, direction string }
	messages := map[string]string{
		backend.In: "receiving a snapshot", backend.Out: "sending a snapshot",
	}
	var logged map[route]backend.Transfer // the last line about each transfer in progress
	for ; n.open.Err() == nil; sockets.Sleep(n.open, transferInterval) {
		before := logged
		logged = map[route]backend.Transfer{}
		for _, t := range n.describeTransfers(n.replica.CatchUp().Transfers) {
			r := route{t.Peer, t.Direction}
			last := before[r]
			logged[r] = last
			if t.Index != last.Index || t.Percent() >= last.Percent()+percentPerLine {
				logged[r] = t
				n.cfg.Log.Info(messages[t.Direction], "node", n.cfg.Settings.ID,
					"peer", t.Peer, "index", t.Index, "bytes", t.Size, "percent", t.Percent())
			}
		}
	}
}
