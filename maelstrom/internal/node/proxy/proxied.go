package proxy

import (
	"encoding/json"
	"fmt"
	"strconv"
	"sync"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/request"
	"maelraft/raft"
)

// This file has the messages of the proxy protocol (proxy.go), and the member's side of it.

// The types of the messages.
const (
	Type   = "proxy"
	TypeOK = "proxy_ok"
)

// maxProxiedTimeout limits the timeout that a proxy can ask for.
const maxProxiedTimeout = time.Minute

// Message is one attempt to have a member serve a client's request.
type Message struct {
	Type string `json:"type"`
	// Number identifies the attempt. It is greater than all earlier ones of the sender.
	Number uint64 `json:"number"`
	// Run is the number of the receiver's run that may serve the attempt, or 0 if the sender does
	// not know it yet. A restarted member has forgotten which attempts it has served.
	Run     uint64 `json:"life"`
	Timeout int64  `json:"patience_us"`
	// Small asks for only the size of the reply if the reply is large.
	Small  bool            `json:"small,omitempty"`
	Seen   raft.Index      `json:"seen"` // see session.Command; the same in all attempts
	Client string          `json:"client"`
	Body   json.RawMessage `json:"body"`
}

// Reply answers a Message. It has no Body if the attempt was meant for another Run, if
// the receiver does not serve either, or if Large is set. Run is 0 until the run's number is
// durable.
type Reply struct {
	Type      string          `json:"type"`
	Number    uint64          `json:"number"`
	Run       uint64          `json:"life"`
	Applied   raft.Index      `json:"applied"`
	Large     int             `json:"large,omitempty"`     // the size of the withheld reply
	Forgotten bool            `json:"forgotten,omitempty"` // see session.Forgotten
	Chosen    bool            `json:"chosen,omitempty"`    // see backend.Reply
	Final     bool            `json:"final,omitempty"`     // of an error; see request.Outcome
	Body      json.RawMessage `json:"body,omitempty"`
}

// Member serves the requests that other nodes forward.
type Member struct {
	node  Node
	drops *drops.Counter

	mu    sync.Mutex
	peers map[string]*peer // those that have forwarded requests, by ID
}

// NewMember returns the member's side of the protocol for a node.
func NewMember(n Node, counter *drops.Counter) *Member {
	return &Member{node: n, drops: counter, peers: map[string]*peer{}}
}

// peer remembers which attempts of another node have been served.
type peer struct {
	mu     sync.Mutex
	served [1024]uint64 // the highest number seen, by its remainder
}

// peer returns the record of the node with an ID. A node that takes the name of another one numbers
// its attempts anew.
func (m *Member) peer(id string) *peer {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.peers[id] == nil {
		m.peers[id] = &peer{}
	}
	return m.peers[id]
}

// isFirstDelivery reports whether an attempt is new. The network may duplicate a message, but an
// attempt must have one outcome. An attempt that many others have overtaken counts as lost.
func (p *peer) isFirstDelivery(number uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	highest := &p.served[number%uint64(len(p.served))]
	if number <= *highest {
		return false
	}
	*highest = number
	return true
}

// Receive serves a request that another node has forwarded. It is never forwarded again.
func (m *Member) Receive(from string, message jsonl.Object) error {
	f := jsonl.Fields{Object: message}
	number := f.Uint("number")
	run := f.Uint("life")
	timeout := min(f.Uint("patience_us"), uint64(maxProxiedTimeout.Microseconds()))
	r := m.node.NewRequest(backend.Request{
		Client: f.Name("client"), Body: f.Nested("body").Clone(),
	})
	r.Seen = raft.Index(f.Uint("seen"))
	r.Deadline = time.Now().Add(time.Duration(timeout) * time.Microsecond)
	if f.Err != nil {
		return f.Err
	}
	var hasID bool
	if r.ID, hasID = r.Body.Int("msg_id"); !hasID {
		return fmt.Errorf("the forwarded %q has no msg_id", jsonl.Excerpt([]byte(r.Type)))
	}

	withholdLarge := message.IsTrue("small") && r.IsReadOnly()
	ownRun := m.node.Run()
	answer := func(o request.Outcome) {
		reply := Reply{
			Type: TypeOK, Number: number, Run: ownRun,
			Applied: m.node.Status().Applied, Forgotten: o.Forgotten, Chosen: o.Reply.Chosen,
			Final: o.Final && o.Reply.IsError(),
		}
		switch {
		case o.NotServing:
		case withholdLarge && o.Reply.Size() > bounded.Small:
			reply.Large = o.Reply.Size()
		default:
			reply.Body = o.Reply.Append(nil, strconv.AppendInt(nil, r.ID, 10))
		}
		m.node.Send(from, reply)
	}
	switch {
	case run != ownRun || run == 0:
		answer(request.Outcome{NotServing: true})
	case !m.peer(from).isFirstDelivery(number):
		m.drops.Add(drops.DuplicateProxy, "src", from, "number", number)
	default:
		m.node.Serve(r, answer)
	}
	return nil
}
