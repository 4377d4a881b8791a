package node

import (
	"cmp"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/raft"
)

// A front end delivers a message to whichever node has the receiver's name, and tells it only the
// sender's name. Two incarnations of a name have different logs and votes, so a message also has
// the IDs of both nodes, unless both IDs are plain names.

// The fields of a message's body that have the IDs.
const fromIDField, toIDField = "from_id", "to_id"

// name returns the name of the node with an ID.
func (n *Node) name(id raft.NodeID) string { return n.cfg.NameOf(string(id)) }

// NeedsIDs reports whether a message to the node with an ID must carry IDs.
func (n *Node) NeedsIDs(to string) bool { return n.cfg.Incarnation != "" || n.cfg.NameOf(to) != to }

// withIDs adds the IDs to the end of a message's body, if it needs them. Package wire expects them
// there, in this order, and would otherwise decode the message twice.
func (n *Node) withIDs(body []byte, to string) []byte {
	if !n.NeedsIDs(to) {
		return body
	}
	body = append(body[:len(body)-1], `,"`+fromIDField+`":`...)
	body = jsonl.AppendString(body, string(n.cfg.Settings.ID))
	body = jsonl.AppendString(append(body, `,"`+toIDField+`":`...), to)
	return append(body, '}')
}

// Sender is CheckIDs for a message in JSON.
func (n *Node) Sender(from string, body jsonl.Object) (id string, ok bool) {
	if !n.cfg.IsDynamic() {
		return from, true
	}
	fromID, _ := body.String(fromIDField)
	toID, _ := body.String(toIDField)
	return n.CheckIDs(from, fromID, toID)
}

// CheckIDs returns the ID of the sender of a message from the node named from. An empty ID stands
// for the plain name. If ok is false, the message must be dropped, and has been counted as such.
func (n *Node) CheckIDs(from, fromID, toID string) (id string, ok bool) {
	fromID, toID = cmp.Or(fromID, from), cmp.Or(toID, n.cfg.ID)
	if n.cfg.NameOf(fromID) != from {
		n.cfg.Drops.Add(drops.BadPeerMessage, "src", from, "error", "its ID has another name")
		return "", false
	}
	if toID != string(n.cfg.Settings.ID) {
		n.cfg.Drops.Add(drops.WrongIncarnation, "src", fromID, "dest", toID)
		return "", false
	}
	return fromID, true
}
