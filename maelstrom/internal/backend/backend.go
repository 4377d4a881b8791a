// Package backend is the seam between a node and the front end that connects it with the world:
// package stdio under Maelstrom, package server under serve. A front end parses, limits and
// delivers messages, and knows nothing of Raft. A Backend does no network I/O.
package backend

import (
	"time"

	"maelraft/internal/base/jsonl"
)

// Limits that every front end enforces, in bytes.
const (
	// MaxRequest is the size of the largest request from a client.
	MaxRequest = 1 << 20
	// MaxName is the length of the longest name of a client or a node.
	MaxName = 256
)

// Starter starts a Backend once the front end knows its cluster.
type Starter func(Cluster) (Backend, error)

// Start says whether a node has run before in its cluster. A node with an empty storage cannot tell
// by itself whether it is new or has lost its data.
type Start int

const (
	// UnknownStart means that the front end cannot tell.
	UnknownStart Start = iota
	// FirstStart means that the node is new if its storage is empty.
	FirstStart
	// Restart means that the node has run before.
	Restart
)

// Cluster tells a Backend who it is, and how to reach its peers.
type Cluster struct {
	ID string // this node's name
	// Incarnation is empty unless this node has joined a running cluster; see MemberID. It has 16
	// lowercase hexadecimal digits, and stays the same for as long as the node has its data.
	Incarnation string
	// Nodes are the names known at the start, this node's included, with the initial voters first.
	// A node that has taken the name of an initial voter lists that name once.
	Nodes []string
	// Voters is the number of initial voters, or 0 if the front end does not know it.
	Voters int
	// Start is what the front end knows of earlier runs of this node.
	Start Start
	// Send hands a message body, JSON on one line, to the network. It does not block, and does not
	// keep body. The result false means that the message has certainly not left this node.
	Send func(to string, body []byte) bool
	// SendFrame is nil unless the front end carries frames. It is like Send, for a message of type
	// typ in any form without a newline. The result false means that the peer takes only JSON.
	SendFrame func(to, typ string, frame []byte) bool
	// MembersChanged is nil if the front end reaches only Nodes. Otherwise the node accepts messages
	// from every peer that the front end delivers, and reports the latest configuration in its log,
	// sorted by name: before Start returns, and after each change. A node with an empty log reports
	// the initial voters, and one that catches up reports past configurations. A change of the
	// position is also reported; it tells which of two incarnations is the later one.
	//
	// Calls do not overlap. They must not block or call the Backend. The configuration may be
	// uncommitted, and a removed leader leads until it has committed it, so the front end must go
	// on carrying the messages of a former member that is still connected.
	MembersChanged func(at Position, members []Member)
	// CannotJoin says that the front end has no --join, although it follows the membership.
	CannotJoin bool
	// LostEntries, if set, is called when the node has failed because the leader lacks entries that
	// it knows to be committed. The front end must keep it from starting again: after a restart, a
	// snapshot could replace their last copy. It must not call the Backend.
	LostEntries func(cause error)
}

// FrameReceiver is a Backend that uses Cluster.SendFrame.
type FrameReceiver interface {
	// ReceiveFrame is Receive for a frame.
	ReceiveFrame(from string, frame []byte)
}

// Backend is a running node. Its methods are safe for concurrent use.
type Backend interface {
	// Submit handles a client's request, and calls done exactly once, possibly before it returns.
	// Neither Submit nor done may block.
	Submit(r Request, done func(Reply))
	// Receive handles a message from a peer. It does not keep body. It may block while the node is
	// busy, which slows down the peer.
	Receive(from string, body jsonl.Object)
	// PeerChanged passes on what the front end has observed of a peer.
	PeerChanged(id string, event PeerEvent)
	// Drain prepares a graceful shutdown. The node rejects new requests, transfers its leadership
	// and waits a few seconds at most for pending requests. It still needs its peers meanwhile.
	Drain()
	// Close stops the node, and answers every request that is still pending. An error means that
	// its data is left as after a crash.
	Close() error
}

// Request is a client's request.
type Request struct {
	// Client and ID identify the request. A retry with the same pair is executed only once.
	Client string
	ID     int64
	// Body belongs to the Backend until it has replied. A msg_id in it is ignored.
	Body jsonl.Object
	// Timeout is how long the Backend may take for an operation; 0 selects its default.
	Timeout time.Duration
	// Reestimate is set if Timeout is an estimate, and returns its current value. An operation that
	// times out gets the difference.
	Reestimate func() time.Duration
}

// PeerEvent is an observation about a peer.
type PeerEvent string

// The events.
const (
	// PeerEnded: the peer's process seems to have ended, because its machine refuses connections.
	PeerEnded PeerEvent = "ended"
	// PeerLinked: messages reach the peer directly and come back, although perhaps slowly.
	PeerLinked PeerEvent = "linked"
	// PeerSending: a long message from the peer is arriving.
	PeerSending PeerEvent = "talks"
)

// Request types that every node of ours serves, and that front ends use for their probes.
const (
	// TypeStatus is answered at once, from what the node knows.
	TypeStatus = "status"
	// TypeBarrier is a linearizable read of nothing: it succeeds if the node can serve reads.
	TypeBarrier = "barrier"
)

// Types of messages between nodes that wrap another message.
const (
	TypeRelay  = "relay"  // see package overlay
	TypePacked = "packed" // see package stdio
)

// StopTimeout is how long Close waits for a call of the service, which may only be slow.
const StopTimeout = 10 * time.Second

// ChangeTimeoutFactor is how many times longer than an operation a membership change may take,
// since new voters have to catch up first.
const ChangeTimeoutFactor = 5
