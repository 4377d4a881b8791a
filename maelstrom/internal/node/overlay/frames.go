package overlay

import (
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/frames"
	"maelraft/raft"
)

// sendFrame sends a message as a binary frame if that is possible, and reports whether it was. Like
// a JSON message without a relay around it, a frame says that its sender hears the receiver directly.
func (o *Node) sendFrame(r route, to string, m raft.Message) bool {
	if o.cluster.SendFrame == nil || r != (route{direct: true, heardVia: to}) {
		return false
	}
	frame := o.buffer[:0]
	if o.NeedsIDs(string(m.To)) {
		frame = frames.AppendIDs(frame, o.cluster.MemberID(), string(m.To))
	}
	frame, typ := frames.Append(frame, m)
	o.buffer = frame
	return typ != "" && o.cluster.SendFrame(to, typ, frame)
}

// ReceiveFrame implements backend.FrameReceiver.
func (o *Node) ReceiveFrame(from string, frame []byte) {
	link := o.link(from)
	if link == nil {
		o.drops.Add(drops.NotFromPeer, "src", from)
		return
	}
	fromID, toID, frame := frames.CutIDs(frame)
	sender, ok := o.CheckIDs(from, fromID, toID)
	if !ok {
		return
	}
	m, err := frames.Parse(frame)
	if err != nil {
		o.drops.Add(drops.BadPeerMessage, "src", from, "error", err)
		return
	}
	link.heard(o.moment(), "", o.cluster.ID)
	o.Step(sender, m)
}
