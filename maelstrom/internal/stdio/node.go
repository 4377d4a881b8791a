// Package stdio runs a node on stdin and stdout, with Maelstrom's official Go client.
//
// This file has the calls that a user of that client knows: Handle and Run receive clients'
// requests and Raft RPCs, and Send sends replies and RPCs. The other files make the client fit for a
// long-lived node that must survive any input:
//
//	gate.go       feeds Run one checked line at a time, which keeps the handlers in order
//	init.go       starts the node exactly once
//	output.go     queues the output, so that Send never blocks
//	packed.go     protects messages between nodes from Send's escaping
//	clientlog.go  drops the client's log of every message
package stdio

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
)

const (
	// requestBudget limits the bytes of requests that wait for a reply. Each counts for its size
	// plus requestOverhead, so at most 2,048 wait: half of what the Raft driver's inbox holds.
	requestBudget, requestOverhead = 64 << 20, 32 << 10

	// StartupSilence is how long after init a node sends nothing to a peer that it has not heard.
	// Maelstrom starts nodes in parallel, and permanently silences a node that writes to one which
	// does not exist yet.
	StartupSilence = 150 * time.Millisecond
)

// Config says what to run.
type Config struct {
	// Start starts the node at the first valid init. An error that wraps ErrInvalidCluster drops
	// that init; any other error ends Run.
	Start backend.Starter
	// RequestTypes and PeerTypes are the types of the messages for Submit and for Receive.
	RequestTypes, PeerTypes []string
	Drops                   *drops.Counter
	Log                     *slog.Logger
}

type server struct {
	Config
	client *maelstrom.Node
	gate   *gate
	output *output
	budget *bounded.Budget

	// These are set by init, which the gate orders before all other handlers.
	peers  map[string]*atomic.Bool // true once the peer has been heard
	initAt time.Time
	start  backend.Start

	mu       sync.Mutex // held to start and to stop the backend
	backend  backend.Backend
	stopping bool
}

// Run runs a node until the end of in, or until the context ends and the node has shut down
// gracefully. It answers every pending request before it returns. It does not wait for a goroutine
// that is blocked in reading in, nor longer than a second for one that is blocked in writing out.
func Run(ctx context.Context, in io.Reader, out io.Writer, cfg Config) error {
	return newServer(in, out, cfg).run(ctx)
}

func newServer(in io.Reader, out io.Writer, cfg Config) *server {
	s := &server{Config: cfg, client: maelstrom.NewNode(), budget: bounded.NewBudget(requestBudget)}
	s.gate = newGate(s, in)
	s.output = newOutput(out, cfg.Drops)
	s.client.Stdin, s.client.Stdout = s.gate, s.output
	dropClientLog()

	s.client.Handle("init", s.gate.initHandler(s.handleInit))
	for _, typ := range cfg.RequestTypes {
		s.client.Handle(typ, s.gate.handler(typ, s.handleRequest))
	}
	for _, typ := range append([]string{backend.TypePacked}, cfg.PeerTypes...) {
		s.client.Handle(typ, s.gate.handler(typ, s.handlePeer))
	}
	return s
}

func (s *server) run(ctx context.Context) error {
	ended := make(chan error, 1)
	go func() { ended <- s.client.Run() }()
	defer s.output.close()
	select {
	case err := <-ended:
		s.stop(len(s.peers) == 0) // a graceful shutdown needs the peers' replies, which come on stdin
		return err
	case <-ctx.Done():
		s.stop(true)
		return nil
	}
}

// handleRequest passes a client's request to the node.
func (s *server) handleRequest(src string, body jsonl.Object) {
	id, hasID := body.Int("msg_id")
	charge := len(body.Text()) + requestOverhead
	if body.Type() == backend.TypeStatus {
		charge = 0 // it does not wait, and an operator needs it most under overload
	}
	switch {
	case !hasID:
		s.Drops.Add(drops.NoMsgID, "src", src, "type", body.Type())
	case s.output.isCongested(): // no reply would arrive in time
		s.Drops.Add(drops.OutputFull, "src", src, "type", body.Type())
	case len(body.Text()) > backend.MaxRequest:
		s.reject(src, id, maelstrom.MalformedRequest,
			fmt.Sprintf("the request is longer than %d bytes", backend.MaxRequest))
	case len(src) > backend.MaxName:
		s.reject(src, id, maelstrom.MalformedRequest,
			fmt.Sprintf("src is longer than %d bytes", backend.MaxName))
	case !s.budget.TryAcquire(charge): // waiting would also hold up the peers' messages
		s.reject(src, id, maelstrom.TemporarilyUnavailable,
			"not executed: too many requests are waiting at this node")
	default:
		s.backend.Submit(backend.Request{Client: src, ID: id, Body: body}, func(r backend.Reply) {
			s.output.whenRoomFor(r, func(r backend.Reply) {
				s.reply(src, id, r)
				s.budget.Release(charge)
			})
		})
	}
}

// handlePeer passes a Raft RPC, or another message between nodes, to the node.
func (s *server) handlePeer(src string, body jsonl.Object) {
	heard := s.peers[src]
	if heard == nil && body.Get("msg_id") != nil {
		s.handleRequest(src, body) // which tells the client that there is no such request
		return
	}
	if heard == nil {
		s.Drops.Add(drops.NotFromPeer, "src", src, "type", body.Type())
		return
	}
	heard.Store(true)
	body, err := unpack(body)
	if err != nil {
		s.Drops.Add(drops.BadPeerMessage, "src", src, "error", err)
		return
	}
	s.backend.Receive(src, body)
}

// sendToPeer sends a Raft RPC, or another message between nodes. Raft's messages are one-way: terms
// and indices match replies to requests, so the client's RPC and SyncRPC are not needed.
func (s *server) sendToPeer(to string, body []byte) bool {
	switch heard := s.peers[to]; {
	case heard == nil:
		s.Drops.Add(drops.WrongNode, "dest", to)
	case !s.output.isOpen(), !heard.Load() && time.Since(s.initAt) < StartupSilence:
		s.Drops.Add(drops.StartupSilence, "dest", to)
	case s.output.isCongested():
		s.Drops.Add(drops.OutputFull, "dest", to)
	default:
		return s.sent(to, s.client.Send(to, json.RawMessage(pack(body))))
	}
	return false
}

// reply answers a client's request. It uses Send, because the client's Reply passes the body
// through a map, which rounds numbers to float64 and takes several times as long.
func (s *server) reply(to string, id int64, r backend.Reply) {
	var digits [20]byte
	body := r.Append(nil, strconv.AppendInt(digits[:0], id, 10))
	err := s.client.Send(to, json.RawMessage(body))
	if !s.sent(to, err) && r.HasFields() { // a service.RawField may be anything
		s.reply(to, id, r.Undelivered("the service's reply is not JSON"))
	}
}

// reject answers a request that does not reach the node, and counts it.
func (s *server) reject(to string, id int64, code int, text string) {
	s.Drops.Reject(code)
	s.reply(to, id, backend.Error(code, text))
}

func (s *server) sent(to string, err error) bool {
	if err != nil {
		s.Drops.Add(drops.BadOutput, "dest", to, "error", err)
	}
	return err == nil
}

func (s *server) stop(gracefully bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopping = true
	if s.backend == nil {
		return
	}
	if gracefully {
		s.backend.Drain()
	}
	// The node logs an error. Maelstrom would abort a test without a verdict if the process failed.
	_ = s.backend.Close()
}
