package virtual

import "maelraft/internal/bench/cluster/protocol"

const (
	// clientTimeout is how many election timeouts the client waits for a reply.
	clientTimeout = 3
	// firstCalmValue is higher than the values that a search writes before the calm phase.
	firstCalmValue = 1000
)

// calmClient sends the requests of a calm phase, each until it is served. Only the reply to its
// latest attempt counts: otherwise the next attempt would hide that an entry is applied too late.
type calmClient struct {
	todo     []Kind
	attempts int    // of the first request, under the current leader
	written  int    // the number of attempts to write
	waiting  string // the client of the latest attempt, until it has a reply
	retryAt  int64
	refusal  *Message // the latest reply that did not serve the first request
}

func (c *calmClient) isDone() bool { return len(c.todo) == 0 }

// attempt returns the next attempt. The attempts go to the nodes in turn.
func (c *calmClient) attempt(nodes []string, now int64) Action {
	a := Action{Do: c.todo[0], Node: nodes[c.attempts%len(nodes)], At: max(now, c.retryAt)}
	if a.Do == Write {
		a.Value = firstCalmValue + c.written
	}
	return a
}

// sent records an attempt that has been executed.
func (c *calmClient) sent(a Action, now, timeout int64) {
	c.attempts++
	if a.Do == Write {
		c.written++
	}
	c.waiting, c.retryAt = clientOf(a), now+clientTimeout*timeout
}

// receive reads any message, and reports whether it serves the current request.
func (c *calmClient) receive(m *Message, now, timeout int64) (serves bool) {
	if m.Dest != c.waiting {
		return false
	}
	isMissingKey := c.todo[0] == Read && string(protocol.Field(m.Body, "code")) == "20"
	if m.Type == string(c.todo[0])+"_ok" || isMissingKey {
		*c = calmClient{todo: c.todo[1:], written: c.written}
		return true
	}
	// The pause grows, so that a stall leaves few operations for the check of the history.
	pause := min(int64(c.attempts)*timeout/8, clientTimeout*timeout)
	c.waiting, c.retryAt, c.refusal = "", now+pause, m
	return false
}
