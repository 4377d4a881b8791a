package httpapi

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/naming"
	"maelraft/maelstrom/internal/backend"
)

var (
	errNoMsgID = errors.New("a client with a name must number its requests: " +
		"msg_id is missing, or no integer")
	errReservedName = errors.New("client: the name is that of a node or of a service")
)

// submit passes a request to the node, and calls done once. A client that gives its name also
// numbers its requests. It can then retry here or at another node, and is served only once.
func (e *Endpoint) submit(client string, body jsonl.Object, done func(backend.Reply)) {
	if client == "" {
		e.submitAnonymous(body, done)
		return
	}
	nameErr := naming.Check(client)
	switch id, ok := body.Int("msg_id"); {
	case !ok:
		done(replyFor(errNoMsgID))
	case nameErr != nil:
		done(replyFor(fmt.Errorf("client: %w", nameErr)))
	case e.IsReserved(client):
		done(replyFor(errReservedName))
	default:
		e.submitNamed(backend.Request{Client: client, ID: id, Body: body}, done)
	}
}

func (e *Endpoint) submitAnonymous(body jsonl.Object, done func(backend.Reply)) {
	c := e.anonymous.get()
	e.inFlight.Add(1)
	e.toNode(backend.Request{Client: c.name, ID: c.lastID, Body: body}, func(reply backend.Reply) {
		e.inFlight.Add(-1)
		if !reply.IsTimeout() { // otherwise the node may still be working on the request
			e.anonymous.put(c)
		}
		done(reply)
	})
}

func (e *Endpoint) submitNamed(r backend.Request, done func(backend.Reply)) {
	key := callKey{r.Client, r.ID}
	if !e.named.join(key, r.Body, done) {
		return
	}
	e.inFlight.Add(1)
	e.toNode(r, func(reply backend.Reply) {
		e.inFlight.Add(-1)
		for _, done := range e.named.finish(key, reply) {
			done(reply)
		}
	})
}

func (e *Endpoint) toNode(r backend.Request, done func(backend.Reply)) {
	if node := e.Node(); node != nil {
		node.Submit(r, done)
	} else {
		done(backend.NotSent)
	}
}

// IsAnonymous reports whether this Endpoint has made up a client's name.
func (e *Endpoint) IsAnonymous(name string) bool {
	return strings.HasSuffix(name, e.anonymous.suffix)
}

// anonymousClients lends names to the requests that have none. As under Maelstrom, a client has one
// request open at a time and numbers its requests, and nodes may rely on both. So a name is reused
// neither after a restart, nor while a reply to it may still come.
type anonymousClients struct {
	suffix string // random, and the same for all names

	mu      sync.Mutex
	created int
	idle    []*anonymousClient
}

type anonymousClient struct {
	name   string
	lastID int64
}

func newSuffix() string { return "-" + strings.ToLower(rand.Text()[:12]) }

// get returns an idle client, with lastID set for its next request.
func (p *anonymousClients) get() *anonymousClient {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		p.created++
		return &anonymousClient{name: "c" + strconv.Itoa(p.created) + p.suffix, lastID: 1}
	}
	c := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	c.lastID++
	return c
}

func (p *anonymousClients) put(c *anonymousClient) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, c)
}
