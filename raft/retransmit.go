package raft

import "time"

// Bulk data, which is snapshot chunks and large forwarded commands, is sent again only on evidence
// that it was lost. A timeout is no such evidence: on a thin link the data may still be on its way,
// and copies would keep that link from ever draining. So after a timeout the sender pings the
// receiver. The ping travels behind the data, and if its reply comes first, the data was lost or
// dropped. The timeout doubles with each retransmission, in case the receiver is only slow.
//
// Log entries need no ping, because each heartbeat is one (core/flow.go).

const (
	// maxPing bounds the numbers of pings. A ping is a ReadRequest, which every release answers
	// without using its disk. The rounds of reads have higher numbers, so it confirms none of them.
	maxPing = ticketsPerLife - 1
	// maxDoublings limits the backoff.
	maxDoublings = 3
	// A chunk is acknowledged on arrival, so one ping shows its loss. A command is acknowledged by
	// its entry, which may leave the leader behind the reply to the first ping.
	pingsForChunks, pingsForCommands = 1, 2
)

// retransmission is the state of data that awaits an acknowledgement. Progress replaces it.
type retransmission struct {
	since     time.Duration // the last progress, retransmission or ping
	doublings int
	ping      uint64 // the number of the ping in flight, or zero
	answered  int    // the pings that have been answered
}

// handleReply records the reply to a ping.
func (t *retransmission) handleReply(m ReadReply) {
	if t.ping != 0 && m.Round == t.ping {
		t.ping, t.answered = 0, t.answered+1
	}
}

// isLost reports whether data must be sent to a peer again now. It pings the peer if the data has
// not been acknowledged within a timeout, until so many pings in turn have been answered.
func (r *replica) isLost(t *retransmission, to NodeID, timeout time.Duration, pings int) bool {
	switch waited := r.Now - t.since; {
	case t.answered >= pings:
		*t = retransmission{since: r.Now, doublings: min(t.doublings+1, maxDoublings)}
		return true
	case t.ping == 0 && (t.answered > 0 || waited >= timeout<<t.doublings):
		r.lastPing = r.lastPing%maxPing + 1
		t.since, t.ping = r.Now, r.lastPing
		r.Send(to, ReadRequest{t.ping})
	case t.ping != 0 && waited >= r.resendAfter(): // the ping may be lost too
		t.since = r.Now
		r.Send(to, ReadRequest{t.ping})
	}
	return false
}
