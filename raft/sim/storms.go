package sim

import "maelraft/raft"

// If a node answers a reply with a request although nothing has changed, each duplicate starts a
// further exchange, and the messages multiply until memory runs out. So a run fails if more
// messages are in flight than its requests and timers can explain.
//
// The limit grows with each request and timer, and never falls. A correct cluster can have all of
// their messages in flight at once: on a slow link, or when a paused node replies to its queue.

const (
	// baseInFlight allows for what the nodes start by themselves, such as snapshot transfers.
	baseInFlight = 20_000
	// messagesPerRequest is what one request may cause for each node: an entry and its commit, the
	// replies to those, and duplicates of all.
	messagesPerRequest = 8
)

// load compares the messages in flight with their causes.
type load struct {
	inFlight  int // sent, and neither delivered nor discarded
	explained int // by the requests and timers so far
}

// allowForRequest raises the limit for a client's or an operator's request.
func (c *Cluster[C, R]) allowForRequest() { c.load.explained += messagesPerRequest * len(c.IDs) }

// allowForTimer raises the limit for a node's timer. A leader's fires eight times per heartbeat, so
// this allows for four messages per heartbeat and peer.
func (c *Cluster[C, R]) allowForTimer() { c.load.explained += (len(c.IDs) + 1) / 2 }

// countInFlight records a message that has entered a link.
func (c *Cluster[C, R]) countInFlight(m raft.Message) {
	c.load.inFlight++
	if c.load.inFlight > baseInFlight+c.load.explained {
		c.Violate("no message storm", "%d messages are in flight, more than the requests and "+
			"timers explain; the last is %s", c.load.inFlight, describe(m))
	}
}

// arrive delivers a message that has left its link.
func (c *Cluster[C, R]) arrive(m raft.Message) {
	c.load.inFlight--
	c.deliver(m)
}
