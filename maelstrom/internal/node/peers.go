package node

import (
	"slices"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/proxy"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/wire"
)

// PeerTypes returns the types of the messages that Receive takes.
func PeerTypes() []string { return append(wire.Types(), proxy.Type, proxy.TypeOK) }

// Receive implements backend.Backend.
func (n *Node) Receive(from string, body jsonl.Object) {
	if !n.cfg.IsPeer(from) {
		n.cfg.Drops.Add(drops.NotFromPeer, "src", from)
		return
	}
	sender, ok := n.Sender(from, body)
	if !ok {
		return
	}
	var err error
	switch typ := body.Type(); {
	case typ == proxy.Type && body.Get(hashField) != nil:
		err = n.serveHash(sender, body)
	case typ == proxy.Type:
		err = n.proxied.Receive(sender, body)
	case typ == proxy.TypeOK && isHashReply(body):
		err = n.hashRequests.receive(sender, body)
	case typ == proxy.TypeOK:
		err = n.proxy.Receive(sender, body)
	default:
		var m raft.Message
		if m, err = wire.ParseBody(body.Text()); err == nil {
			n.Step(sender, m)
		}
	}
	if err != nil {
		n.cfg.Drops.Add(drops.BadPeerMessage, "src", from, "type", body.Type(), "error", err)
	}
}

// Step hands a decoded message to Raft. from is an ID that Sender or CheckIDs has accepted.
func (n *Node) Step(from string, m raft.Message) {
	if _, fromLeader := m.Body.(core.AppendRequest); fromLeader {
		n.proxy.PreferLeader(from)
	}
	m.From, m.To = raft.NodeID(from), n.cfg.Settings.ID
	n.replica.Receive(m)
}

// PeerChanged implements backend.Backend.
func (n *Node) PeerChanged(name string, event backend.PeerEvent) {
	status := n.Status()
	switch event {
	case backend.PeerEnded:
		n.replica.Lost(n.idOf(name, &status))
	case backend.PeerSending:
		n.replica.Hears(n.idOf(name, &status))
	}
}

// sendRaft takes the messages of a batch from the driver.
func (n *Node) sendRaft(messages []raft.Message) {
	n.reportMembers() // first, so that the front end can reach a new member
	messages = n.withPreVotesForNonMembers(messages)
	if n.cfg.SendRaft != nil {
		n.cfg.SendRaft(messages)
		return
	}
	var body []byte
	for _, m := range messages {
		if body = n.Encode(body[:0], m); body != nil {
			n.cfg.Send(n.name(m.To), body)
		}
	}
}

// Encode appends the body of a Raft message to a buffer. It returns nil for a message that has no
// encoding, which is a bug and is logged.
func (n *Node) Encode(buffer []byte, m raft.Message) []byte {
	body, err := wire.AppendBody(buffer, m, wire.JSONCommands)
	if err != nil {
		n.cfg.Drops.Add(drops.BadOutput, "dest", string(m.To), "error", err)
		return nil
	}
	return n.withIDs(body, string(m.To))
}

// withPreVotesForNonMembers extends a pre-vote to the nodes outside this node's configuration. If
// all members were replaced while this node was away, only those nodes can tell it so.
func (n *Node) withPreVotesForNonMembers(messages []raft.Message) []raft.Message {
	i := slices.IndexFunc(messages, func(m raft.Message) bool {
		_, isPreVote := m.Body.(raft.PreVoteRequest)
		return isPreVote
	})
	if i < 0 {
		return messages
	}
	status := n.Status()
	members := &status.Configuration
	preVote := messages[i]
	preVote.Stamp.Echo = 0 // it is a reading of the original receiver's clock
	messages = slices.Clip(messages)
	for _, name := range n.cfg.Nodes {
		if name != n.cfg.ID && !members.Member(n.idOf(name, &status)) {
			preVote.To = n.idOf(name, &status)
			messages = append(messages, preVote)
		}
	}
	return messages
}

// sendJSON sends a message to the node with an ID. False means that it has certainly not left.
func (n *Node) sendJSON(to string, message any) bool {
	body, err := jsonl.Marshal(message)
	if err != nil {
		n.cfg.Drops.Add(drops.BadOutput, "dest", to, "error", err)
		return false
	}
	return n.cfg.Send(n.cfg.NameOf(to), n.withIDs(body, to))
}
