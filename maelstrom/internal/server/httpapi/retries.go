package httpapi

import (
	"bytes"
	"strconv"
	"sync"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/canonical"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
)

// otherInFlight is not a definite error: the service may ignore the fields in which the two differ.
var otherInFlight = backend.Error(official.Timeout, "a request with this msg_id but other fields "+
	"is in progress; it may have been done or not")

// retryNotAdmitted replaces code 11, which would deny that the original can still take effect.
var retryNotAdmitted = backend.Error(official.Timeout, "this attempt was not admitted, and an "+
	"earlier one may be in progress; it may have been done or not")

// namedCalls are the requests of named clients that the node has not answered. A retry shares the
// reply of the original. If the node got both, it could reject one and still execute the other.
type namedCalls struct {
	mu    sync.Mutex
	calls map[callKey]*call
}

type callKey struct {
	client string
	id     int64
}

type call struct {
	body    jsonl.Object
	waiters []func(backend.Reply)
	reply   *backend.Reply // nil until the node has answered
}

// join registers done for the reply to a request, and reports whether the request is new.
func (n *namedCalls) join(key callKey, body jsonl.Object, done func(backend.Reply)) (isNew bool) {
	n.mu.Lock()
	c := n.calls[key]
	if c == nil {
		n.calls[key] = &call{body: body, waiters: []func(backend.Reply){done}}
	}
	n.mu.Unlock() // comparing large bodies must not delay the node's replies
	switch {
	case c == nil:
		return true
	case n.isRetry(c.body.Text(), body.Text()):
		n.share(c, done)
	default:
		done(otherInFlight)
	}
	return false
}

// isRetry reports whether a request repeats the original one, by the rules of the built-in
// services. A false result is always safe: the client learns that the outcome is unknown.
func (n *namedCalls) isRetry(original, request []byte) bool {
	return bytes.Equal(original, request) || canonical.Equal(original, request)
}

// mayInclude reports whether the start of an unparsed request may be that of a retry of a call.
func (n *namedCalls) mayInclude(client string, text []byte) bool {
	if client == "" {
		return false
	}
	digits := peekID(text)
	id, err := strconv.ParseInt(string(digits), 10, 64)
	n.mu.Lock()
	defer n.mu.Unlock()
	if mayBeCut := bytes.HasSuffix(text, digits); err == nil && !mayBeCut {
		return n.calls[callKey{client, id}] != nil
	}
	for key := range n.calls {
		if key.client == client {
			return true
		}
	}
	return false
}

// share passes the reply of a call to done, even if the call has just finished.
func (n *namedCalls) share(c *call, done func(backend.Reply)) {
	n.mu.Lock()
	reply := c.reply
	if reply == nil {
		c.waiters = append(c.waiters, done)
	}
	n.mu.Unlock()
	if reply != nil {
		done(*reply)
	}
}

// finish removes a request, and returns the functions that wait for its reply.
func (n *namedCalls) finish(key callKey, reply backend.Reply) []func(backend.Reply) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := n.calls[key]
	delete(n.calls, key)
	c.reply = &reply
	return c.waiters
}
