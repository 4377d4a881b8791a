package overlay

import (
	"maelraft/maelstrom/internal/drops"
	"maelraft/maelstrom/internal/frames"
	"maelraft/raft"
)

// sendFrame sends a message as a binary frame if that is possible, and reports whether it was. Like
// a JSON message without a relay around it, a frame says that its sender hears the receiver directly.
func (o *Node) sendFrame(r route, m raft.Message) bool {
	to := string(m.To)
	if o.cluster.SendFrame == nil || r != (route{direct: true, heardVia: to}) {
		return false
	}
	frame, typ := frames.Append(o.buffer[:0], m)
	o.buffer = frame
	return typ != "" && o.cluster.SendFrame(to, typ, frame)
}

// ReceiveFrame implements backend.FrameReceiver.
func (o *Node) ReceiveFrame(from string, frame []byte) {
	link := o.links[from]
	if link == nil {
		o.drops.Add(drops.NotFromPeer, "src", from)
		return
	}
	m, err := frames.Parse(frame)
	if err != nil {
		o.drops.Add(drops.BadPeerMessage, "src", from, "error", err)
		return
	}
	link.heard(o.Now(), "", o.cluster.ID)
	o.Step(from, m)
}
