package benchtest

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"maelraft/internal/bench/workload"
)

// Node handles a request and returns the fields of the reply, or an error. A *workload.Refusal
// becomes an error reply. After any other error, the client gets no reply.
type Node func(kind string, body []byte) (workload.Fields, error)

// Cluster is a stub for tests of clients. It has no network and no faults: a request is a call of
// a Node.
type Cluster struct {
	Members map[string]Node
	OnHeal  func() // may be nil
}

// Nodes returns the names of the nodes.
func (c *Cluster) Nodes() []string { return slices.Sorted(maps.Keys(c.Members)) }

// Heal calls OnHeal.
func (c *Cluster) Heal(context.Context) error {
	if c.OnHeal != nil {
		c.OnHeal()
	}
	return nil
}

// Connect returns a connection to a node. The connection adds no delay, but a client that has
// timed out still waits for the Node to return.
func (c *Cluster) Connect(node string) (string, workload.RoundTrip) {
	return "", func(ctx context.Context, request []byte) ([]byte, error) {
		reply := c.ask(node, request)
		isLate := ctx.Err() != nil
		if reply != nil && !isLate {
			return reply, nil
		}
		<-ctx.Done()
		return nil, ctx.Err()
	}
}

// ask returns the body of the reply to a request, or nil if there is none.
func (c *Cluster) ask(node string, request []byte) []byte {
	var head struct {
		Type  string `json:"type"`
		MsgID int    `json:"msg_id"`
	}
	if json.Unmarshal(request, &head) != nil {
		return nil
	}
	reply := workload.Fields{"type": head.Type + "_ok", "in_reply_to": head.MsgID}
	fields, err := c.Members[node](head.Type, request)
	if refusal, refused := err.(*workload.Refusal); refused {
		fields = workload.Fields{"type": "error", "code": refusal.Code, "text": refusal.Text}
	} else if err != nil {
		return nil
	}
	maps.Copy(reply, fields)
	text, err := json.Marshal(reply)
	if err != nil {
		panic(err) // the test's node returned a value that cannot be encoded
	}
	return text
}
