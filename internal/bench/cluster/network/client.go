package network

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"sync"

	"maelraft/internal/base/size"
	"maelraft/internal/bench/cluster/protocol"
)

// maxReply is how many bytes a reply may have.
const maxReply = 8 << 20

// Client is one client of the cluster, with one outstanding request at a time. Only one goroutine
// may send requests; any goroutine may deliver replies.
type Client struct {
	ID string // its src and dest in messages
	rt *Network

	mu      sync.Mutex
	lastID  int64          // the highest msg_id so far
	waiting int64          // msg_id that RoundTrip waits for, or 0
	asked   string         // the node that got the current request
	open    map[int64]bool // unanswered requests
	replies chan []byte    // holds the reply to waiting
}

func newClient(rt *Network, id string) *Client {
	return &Client{ID: id, rt: rt, open: map[int64]bool{}, replies: make(chan []byte, 1)}
}

// Reply is the body of a reply.
type Reply struct {
	Line   []byte // the raw JSON
	Fields map[string]json.RawMessage
}

// Ask sends a request of the given type with the next msg_id, and returns the reply.
func (c *Client) Ask(ctx context.Context, dest, kind string, fields map[string]any) (Reply, error) {
	if err := c.Send(dest, kind, fields); err != nil {
		return Reply{}, err
	}
	return c.Await(ctx)
}

// Send is the first half of Ask: it queues the request and returns.
func (c *Client) Send(dest, kind string, fields map[string]any) error {
	body := map[string]any{"type": kind, "msg_id": c.lastID + 1}
	maps.Copy(body, fields)
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	return c.send(dest, text)
}

// Await is the second half of Ask: it returns the reply to the request that Send has queued.
func (c *Client) Await(ctx context.Context) (r Reply, err error) {
	if r.Line, err = c.await(ctx); err == nil {
		err = json.Unmarshal(r.Line, &r.Fields)
	}
	return r, err
}

// RoundTrip sends a request body, which must have a msg_id, and returns the body of the reply. If
// ctx is canceled first, the error is its cause.
func (c *Client) RoundTrip(ctx context.Context, dest string, body []byte) ([]byte, error) {
	if err := c.send(dest, body); err != nil {
		return nil, err
	}
	return c.await(ctx)
}

func (c *Client) send(dest string, body []byte) error {
	id, ok := protocol.AsInt(protocol.Field(body, "msg_id"))
	if !ok {
		return fmt.Errorf("the request %.100s has no integer msg_id", body)
	}
	c.mu.Lock()
	c.lastID = max(c.lastID, id)
	c.waiting, c.asked = id, dest
	c.open[id] = true
	c.mu.Unlock()

	c.rt.sendFromClient(protocol.Message{Src: c.ID, Dest: dest, Body: body})
	return nil
}

func (c *Client) await(ctx context.Context) ([]byte, error) {
	select {
	case r := <-c.replies:
		return r, nil
	case <-ctx.Done():
		return c.giveUp(context.Cause(ctx))
	}
}

// Owed returns the number of unanswered requests.
func (c *Client) Owed() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.open)
}

// giveUp stops waiting and returns err, unless the reply has just arrived.
func (c *Client) giveUp(err error) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = 0
	select {
	case r := <-c.replies:
		return r, nil
	default:
		return nil, err
	}
}

// deliver handles a message that node sent to this client. It discards a late reply. Any other
// message that is not the first reply to a request is a protocol fault, although Maelstrom ignores
// it.
func (c *Client) deliver(node string, m protocol.Message) *protocol.Fault {
	if len(m.Body) > maxReply {
		return &protocol.Fault{Why: "it answers a client with " + size.Format(len(m.Body)), Asks: "a reply has at most 8 MiB"}
	}
	c.mu.Lock()
	id, stray := c.match(m)
	waiting, asked := c.waiting == id, c.asked
	if stray == "" && waiting {
		c.waiting = 0
		c.replies <- m.Body // cannot block: the channel is empty while waiting is set
	}
	c.mu.Unlock()

	if stray != "" {
		return &protocol.Fault{Why: stray, Asks: protocol.AskReply, Mild: true}
	}
	c.rt.countReply(!waiting, waiting && node != asked)
	return nil
}

// refuse returns the fault of a message to this client after it was closed. A request that is still
// unanswered then has timed out.
func (c *Client) refuse(m protocol.Message) *protocol.Fault {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, stray := c.match(m); stray != "" {
		return &protocol.Fault{Why: stray + ", and that client is closed", Asks: protocol.AskOpen}
	}
	why := fmt.Sprintf("its reply to %s is late, and that client has been closed", c.ID)
	return &protocol.Fault{Why: why, Asks: protocol.AskInTime}
}

// match marks the request that a message answers as answered, and returns its msg_id. If the
// message is not the first reply to a request, stray says why. The caller holds mu.
func (c *Client) match(m protocol.Message) (id int64, stray string) {
	id, ok := protocol.AsInt(protocol.Field(m.Body, "in_reply_to"))
	switch {
	case !ok:
		return id, fmt.Sprintf("it goes to client %s without an integer in_reply_to", c.ID)
	case id < 1 || id > c.lastID:
		return id, fmt.Sprintf("it answers request %d of client %s, which was never sent", id, c.ID)
	case !c.open[id]:
		return id, fmt.Sprintf("it answers request %d of client %s a second time", id, c.ID)
	}
	delete(c.open, id)
	return id, ""
}
