package node

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/compare"
	"maelraft/maelstrom/internal/node/proxy"
	"maelraft/raft"
)

// This file carries the messages of package compare. They are proxy messages with a field hash,
// because a new type could be one that a service uses.

const hashField = "hash"

type hashRequest struct {
	proxy.Message
	Hash compare.Request `json:"hash"`
}

type hashReply struct {
	proxy.Reply
	Hash *compare.Answer `json:"hash"`
}

var _ backend.Comparer = (*Node)(nil)

// Compare implements backend.Comparer.
func (n *Node) Compare(ctx context.Context) (*backend.Comparison, error) {
	return n.comparer.Compare(ctx)
}

// hashRequests is a compare.Cluster. It has the requests that wait for a peer's answer.
type hashRequests struct {
	node *Node

	mu      sync.Mutex
	sent    uint64
	waiting map[hashKey]func(compare.Answer)
}

type hashKey struct {
	member string
	number uint64
}

func (h *hashRequests) init(n *Node) {
	h.node = n
	h.waiting = map[hashKey]func(compare.Answer){}
	h.sent = proxy.FirstAttemptNumber(time.Now())
}

// isHashReply reports whether a message of the type proxy_ok belongs to a comparison. The numbers
// of a proxy's attempts begin with that of the node's run, which is never 0.
func isHashReply(message jsonl.Object) bool {
	number, ok := message.Int("number")
	return ok && number>>proxy.RunShift == 0
}

// Lead implements compare.Cluster.
func (h *hashRequests) Lead() (last uint64, members []backend.Member, ok bool) {
	s := h.node.Status()
	members = slices.DeleteFunc(h.node.membersOf(&s.Configuration), func(m backend.Member) bool {
		return m.IsReserved() || s.Configuration.Witness(raft.NodeID(m.ID))
	})
	return uint64(s.Last), members, s.Role == raft.Leader && !s.Failed
}

// Ask implements compare.Cluster.
func (h *hashRequests) Ask(
	ctx context.Context, id string, r compare.Request, done func(compare.Answer),
) {
	if id == string(h.node.cfg.Settings.ID) {
		h.node.hash(r, done)
		return
	}
	h.mu.Lock()
	h.sent++
	key := hashKey{id, h.sent}
	h.waiting[key] = done
	h.mu.Unlock()
	context.AfterFunc(ctx, func() { h.take(key) })
	attempt := proxy.Message{Type: proxy.Type, Number: key.number}
	if !h.node.sendJSON(id, hashRequest{attempt, r}) {
		h.take(key)(compare.Answer{Error: "no link from the leader"})
	}
}

// take removes a request, and returns its callback, or one that does nothing.
func (h *hashRequests) take(key hashKey) func(compare.Answer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	done, isWaiting := h.waiting[key]
	if !isWaiting {
		return func(compare.Answer) {}
	}
	delete(h.waiting, key)
	return done
}

// receive handles a member's answer.
func (h *hashRequests) receive(from string, message jsonl.Object) error {
	var reply hashReply
	if err := json.Unmarshal(message.Text(), &reply); err != nil {
		return err
	}
	if reply.Hash == nil {
		return errors.New("the reply has no hash")
	}
	h.take(hashKey{from, reply.Number})(*reply.Hash)
	return nil
}

// serveHash handles the leader's request.
func (n *Node) serveHash(from string, message jsonl.Object) error {
	var r hashRequest
	if err := json.Unmarshal(message.Text(), &r); err != nil {
		return err
	}
	n.comparer.YieldTo(r.Hash)
	n.hash(r.Hash, func(a compare.Answer) {
		n.sendJSON(from, hashReply{proxy.Reply{Type: proxy.TypeOK, Number: r.Number}, &a})
	})
	return nil
}
