package testcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
)

// Node is one run of a node, from its start to its end. A restart is another Node.
type Node struct {
	Name string
	*Gate

	cluster   *Cluster
	stdin     *pipe
	kill      context.CancelFunc
	signal    context.Context
	terminate context.CancelFunc
	ended     chan struct{}

	mu      sync.Mutex
	waiting map[request]chan jsonl.Object
}

// request identifies a request that awaits its reply.
type request struct {
	client string
	msgID  int64
}

// Add returns a node that has not started yet. From now on, it gets the messages for its name.
func (c *Cluster) Add(name string) *Node {
	life, kill := context.WithCancel(context.Background())
	signal, terminate := context.WithCancel(context.Background())
	n := &Node{
		Name: name, Gate: &Gate{life: life},
		cluster: c, stdin: newPipe(), kill: kill, signal: signal, terminate: terminate,
		ended: make(chan struct{}), waiting: map[request]chan jsonl.Object{},
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes = append(c.nodes, n)
	return n
}

// Start runs the node in a goroutine. It must return at the end of its input. Its context is
// canceled by Terminate.
func (n *Node) Start(run func(ctx context.Context, in io.Reader, out io.Writer)) {
	n.cluster.running.Go(func() {
		defer close(n.ended)
		defer n.Kill()
		run(n.signal, gatedReader{n.Gate, n.stdin}, gatedWriter{n.Gate, &lineWriter{take: n.route}})
	})
}

// Terminate asks the node to shut down, as SIGTERM does.
func (n *Node) Terminate() { n.terminate() }

// CloseInput ends the node's input, behind what has arrived so far.
func (n *Node) CloseInput() { n.stdin.close() }

// Kill discards the node's input and all its further output.
func (n *Node) Kill() {
	n.kill()
	n.stdin.discard()
}

// Dead is closed when the node has been killed, or has returned.
func (n *Node) Dead() <-chan struct{} { return n.life.Done() }

// IsDead reports whether Dead is closed.
func (n *Node) IsDead() bool { return n.life.Err() != nil }

// Ended is closed when the node has returned.
func (n *Node) Ended() <-chan struct{} { return n.ended }

// Ask sends a request, and returns the channel for the body of its reply. fields is the body
// without its msg_id and its braces. A msg_id may be used again, as in a retry.
func (n *Node) Ask(client string, msgID int64, fields string) <-chan jsonl.Object {
	reply := n.Expect(client, msgID)
	n.Send(client, fmt.Appendf(nil, `{%s,"msg_id":%d}`, fields, msgID))
	return reply
}

// Expect allows one reply to a request that the test sends with Send or Input.
func (n *Node) Expect(client string, msgID int64) <-chan jsonl.Object {
	reply := make(chan jsonl.Object, 1)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.waiting[request{client, msgID}] = reply
	return reply
}

// Send hands the node a message from a client or a peer, without latency and across any cut.
func (n *Node) Send(from string, body []byte) {
	if n.cluster.cfg.Queued.Mean == 0 {
		fields := jsonl.AppendMessage(nil, from, n.Name, body)[1:]
		n.stdin.add([]byte(`{"id":0,`), fields, []byte("\n"))
		return
	}
	n.cluster.net.Deliver(&network.Packet{
		Message: protocol.Message{Src: from, Dest: n.Name, Body: body},
	})
}

// Input adds any line to the node's input at once.
func (n *Node) Input(line []byte) { n.stdin.add(line, []byte("\n")) }

// Print sends a message as if the node had printed it. It does not wait during a pause.
func (n *Node) Print(to string, body []byte) { n.route(jsonl.AppendMessage(nil, n.Name, to, body)) }

// route checks a line that the node has printed, and passes it on.
func (n *Node) route(line []byte) {
	if n.IsDead() {
		return
	}
	m, err := jsonl.Parse(line)
	fields := 0
	for range m.Envelope.All {
		fields++
	}
	switch {
	case err != nil || fields != 3 || m.Src != n.Name:
		n.cluster.cfg.Fail("%s has printed a bad line (%v): %.500s", n.Name, err, line)
	case m.Dest != n.Name && slices.Contains(n.cluster.cfg.Names, m.Dest):
		n.cluster.transmit(m, line)
	default:
		n.reply(m, line)
	}
}

// reply ends a request. The node then forgets it, so a long run needs no more memory.
func (n *Node) reply(m jsonl.Message, line []byte) {
	msgID, hasID := m.Body.Int("in_reply_to")
	n.mu.Lock()
	defer n.mu.Unlock()
	reply := n.waiting[request{m.Dest, msgID}]
	delete(n.waiting, request{m.Dest, msgID})
	code := m.Body.Get("code")
	switch fail := n.cluster.cfg.Fail; {
	case reply == nil || !hasID:
		fail("%s has replied twice, or written to no peer and no request: %.500s", n.Name, line)
	case !json.Valid(line):
		fail("%s has printed a bad reply: %.500s", n.Name, line)
	case m.Body.Type() == "error" && (code == nil || bytes.Equal(code, []byte("0"))):
		fail("%s has sent an error that the Go client takes for success: %.500s", n.Name, line)
	default:
		reply <- m.Body
	}
}
