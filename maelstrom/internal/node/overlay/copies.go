package overlay

import (
	"hash/maphash"
	"slices"
	"sync"

	"maelraft/raft"
	"maelraft/raft/core"
)

// Where each message draws its own random delay, the node sends the messages that a client waits
// for twice. The earlier of two copies takes half as long if delays are exponential, and a third
// less if they are uniform. The receiver drops the later copy. With three nodes a read waits for a
// single reply, so a third copy pays off under uniform delays. See results/node.md.
//
// The node recognizes such a network by reordered messages (raft.Status.Reorders). Over TCP or with
// constant delays nothing is reordered, and nothing is sent twice.

const (
	// window is the number of messages that are remembered, and over which the spread is averaged.
	window = 256
	// uniformSpread lies between the spread of round trips under uniform delays, 0.6, and under
	// exponential ones, 0.75.
	uniformSpread = 0.67
)

// copies decides when to send copies, and recognizes those that arrive.
type copies struct {
	seed   maphash.Seed
	spread float64 // the deviation of round trips over their mean; only the sender uses it

	mu     sync.Mutex
	recent [window]uint64 // hashes of the last messages, a ring
	next   int
}

func newCopies() *copies { return &copies{spread: 1, seed: maphash.MakeSeed()} }

// observe updates the spread for each message that is sent, so that it is known before the first
// client's request.
func (c *copies) observe(trip raft.RoundTrip) {
	if trip.Mean > 0 {
		c.spread += (float64(trip.Deviation)/float64(trip.Mean) - c.spread) / window
	}
}

// extra returns how many copies should follow a message that a client waits for.
func (c *copies) extra(m raft.Message, status *raft.Status, nodes int) int {
	if !status.Reorders {
		return 0
	}
	switch m.Body.(type) {
	case raft.ReadRequest, raft.ReadReply:
		if nodes == 3 && c.spread < uniformSpread {
			return 2
		}
	}
	return 1
}

// isDuplicate reports whether the same message has arrived recently. Only its send time makes a
// message differ from all but its copies, so one without a stamp is never a duplicate.
func (c *copies) isDuplicate(from string, stamp raft.Stamp, body []byte) bool {
	if stamp == (raft.Stamp{}) {
		return false
	}
	hash := maphash.String(c.seed, from) ^ maphash.Bytes(c.seed, body)
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Contains(c.recent[:], hash) {
		return true
	}
	c.recent[c.next] = hash
	c.next = (c.next + 1) % window
	return false
}

// isAwaited reports whether a client may be waiting for this message of a batch, and for no other
// in its place.
func isAwaited(m raft.Message, batch []raft.Message, leader raft.NodeID) bool {
	switch body := m.Body.(type) {
	case raft.ProposeRequest, raft.ReadRequest, raft.ReadReply:
		return true
	case core.AppendRequest:
		if len(body.Entries) == 0 {
			return false
		}
		proposer := body.Entries[len(body.Entries)-1].Request.Node
		return proposer == m.To || (proposer == m.From && !m.Quiet)
	case core.AppendReply:
		// A follower that has proposed a command needs only one of several acknowledgements. If the
		// batch has those, no client waits for the one to the leader either.
		toProposer := slices.ContainsFunc(batch, func(other raft.Message) bool {
			_, isAck := other.Body.(core.AppendReply)
			return isAck && other.To != leader
		})
		return body.Success && body.Match > body.PrevIndex && !toProposer
	}
	return false
}
