package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/diagnose"
	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/repeats"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/limits"
	"maelraft/maelstrom/internal/server/mesh"
)

// Node runs a Maelstrom node, which reads lines from in and writes lines to out, until the context
// ends. It may be a Go function, or a program in any language ([Program]).
type Node func(ctx context.Context, in io.Reader, out, logs io.Writer) error

const (
	// initTimeout is how long a program may take to answer init, as in Maelstrom.
	initTimeout = 10 * time.Second
	// restartDelay is the time between the exit of a node and its restart.
	restartDelay = time.Second
	// initClient is the client that sends init.
	initClient = "c0"
	// maxUnread is how many bytes a program may have left unread when it gets another request. Behind
	// more, the request would be answered after its client has timed out.
	maxUnread = 64 << 10
)

// lineNode adapts a Node to backend.Backend, and routes the lines that the Node writes.
type lineNode struct {
	member *member
	stdin  atomic.Pointer[bounded.Queue] // of the current run, once it has answered init

	mu      sync.Mutex
	pending map[requestKey]pendingRequest
}

// requestKey is how a reply names its request.
type requestKey struct {
	client string
	id     int64
}

type pendingRequest struct {
	done    func(backend.Reply)
	timeout *time.Timer
}

func newLineNode(m *member) *lineNode {
	return &lineNode{member: m, pending: map[requestKey]pendingRequest{}}
}

// run runs a Node, and restarts it if the member is configured to. It calls up once. A node that
// fails before its first init_ok is not restarted, since it would fail again.
func (n *lineNode) run(ctx context.Context, node Node, nodes []string, up func()) error {
	defer n.Close()
	exits := repeats.New(n.member.log)
	for started := false; ; {
		began := time.Now()
		err := n.runOnce(ctx, node, nodes, func() {
			if !started {
				started = true
				up()
			}
		})
		if ctx.Err() != nil || !started || n.member.onExit == endMember {
			return fmt.Errorf("the node has ended: %w", err)
		}
		if n.member.onExit == stayDown {
			cause := fmt.Errorf("it has ended (%w), and stays down: %w", err, errNoDataDirectory)
			n.member.holdDown(cause)
			<-ctx.Done()
			return ctx.Err()
		}
		if time.Since(began) > restartDelay { // it does not exit at each start
			exits.End("")
		}
		exits.Warn("", "the node has ended, and is restarted", "error", err)
		sockets.Sleep(ctx, restartDelay)
	}
}

// runOnce runs a Node once, from its init to its exit.
func (n *lineNode) runOnce(ctx context.Context, node Node, nodes []string, up func()) error {
	m := n.member
	m.starts.Add(1)
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	stdin := bounded.NewQueue()
	defer stdin.Close()
	init, _ := json.Marshal(map[string]any{
		"type": "init", "msg_id": 1, "node_id": m.name, "node_ids": nodes,
	})
	stdin.Add(jsonl.AppendMessage(nil, initClient, m.name, init), mesh.MaxQueue)
	var printed diagnose.Output
	if m.initTimeout > 0 {
		defer time.AfterFunc(m.initTimeout, func() {
			if n.stdin.Load() == nil {
				line, _ := printed.Unfinished()
				why := diagnose.Silence{Unfinished: line, Lines: printed.Lines()}.Explain()
				fail(fmt.Errorf("it has not answered init within %v. %s", m.initTimeout, why))
			}
		}).Stop()
	}

	output, stdout := io.Pipe()
	var reader sync.WaitGroup
	reader.Go(func() {
		n.readOutput(io.TeeReader(output, &printed), func(line []byte, message jsonl.Message) {
			switch {
			case m.services.has(message.Dest):
				m.services.handle(ctx, message, stdin)
			case message.Dest != initClient || n.stdin.Load() != nil: // a client may have that name
				n.fromNode(line, message)
			case message.Body.Type() != "init_ok":
				fail(fmt.Errorf("it answers init with %.300s", message.Body.Text()))
			default: // only now, because many nodes handle their messages concurrently
				n.stdin.Store(stdin)
				up()
			}
		})
	})
	err := node(ctx, queueReader{stdin}, stdout, os.Stderr)
	stdout.CloseWithError(io.ErrUnexpectedEOF) // which drops an unfinished line
	reader.Wait()
	n.stdin.Store(nil)
	return cmp.Or(context.Cause(ctx), err, errors.New("it returned without an error"))
}

// queueReader is the input of a Node. The Node may close it to interrupt a Read.
type queueReader struct{ queue *bounded.Queue }

func (r queueReader) Read(p []byte) (int, error) { return r.queue.Read(p) }

func (r queueReader) Close() error {
	r.queue.Close()
	return nil
}

// readOutput calls handle with each message that the node writes, and logs its other lines.
func (n *lineNode) readOutput(output io.Reader, handle func(line []byte, m jsonl.Message)) {
	for lines := jsonl.NewReader(output, backend.MaxLine); ; {
		line, err := lines.Next()
		if err != nil && !jsonl.IsTooLong(err) {
			return
		}
		var message jsonl.Message
		if err == nil {
			message, err = jsonl.Parse(line)
		}
		if err != nil {
			if encoding := diagnose.Encoding(line); encoding != "" {
				err = errors.New("it " + encoding)
			}
			n.member.limits.Add(limits.Line,
				"dropped a line from the node's stdout, which is only for messages",
				"error", err, "line", jsonl.Excerpt(line))
			continue
		}
		handle(line, message)
	}
}

// fromNode routes a message that the node has written.
func (n *lineNode) fromNode(line []byte, message jsonl.Message) {
	m, dest := n.member, message.Dest
	switch {
	case dest == m.name:
		n.write(line, mesh.MaxQueue)
	case m.mesh.IsPeer(dest):
		m.mesh.SendLine(dest, message.Body.Type(), line)
	case n.deliver(message), m.endpoint.IsAnonymous(dest): // in the second case it has timed out
	case message.Body.Get("in_reply_to") != nil:
		// Some programs answer a client that has asked another node, which will recognize it.
		m.mesh.Broadcast(line)
	case message.Body.Get("msg_id") != nil:
		reply := backend.Error(official.NotSupported, "there is no "+dest+" in this cluster")
		n.writeMessage(dest, reply.Append(nil, message.Body.Get("msg_id")))
	}
}

// fromPeer routes a message from another node, as it was written there. A named client may have
// sent its request to several nodes, and the fate of one copy says nothing about another. So only
// anonymous clients accept a reply from a node that they have not asked.
func (n *lineNode) fromPeer(line []byte, message jsonl.Message) {
	switch {
	case message.Dest == n.member.name:
		n.write(line, mesh.MaxQueue)
	case n.member.endpoint.IsAnonymous(message.Dest):
		n.deliver(message)
	}
}

// write queues a line for the node, unless it is down or would have more than limit bytes unread.
func (n *lineNode) write(line []byte, limit int) bool {
	stdin := n.stdin.Load()
	return stdin != nil && n.member.enqueue(stdin, line, limit)
}

// enqueue adds a line to the stdin of one run of a Node, and counts it if that is full.
func (m *member) enqueue(stdin *bounded.Queue, line []byte, limit int) bool {
	isQueued := stdin.Add(line, limit)
	if !isQueued && !stdin.IsClosed() {
		m.limits.Add(limits.Queue, "message dropped: the node has too much unread input")
	}
	return isQueued
}

func (n *lineNode) writeMessage(from string, body []byte) {
	n.write(jsonl.AppendMessage(nil, from, n.member.name, body), mesh.MaxQueue)
}

// Submit implements backend.Backend.
func (n *lineNode) Submit(r backend.Request, done func(backend.Reply)) {
	body := r.Body
	if body.Get("in_reply_to") != nil { // the node would take it for a reply, and stay silent
		body = split(body.With("in_reply_to", nil))
	}
	line := jsonl.AppendMessage(nil, r.Client, n.member.name,
		body.With("msg_id", strconv.AppendInt(nil, r.ID, 10)))

	key := requestKey{r.Client, r.ID}
	n.mu.Lock()
	timer := time.AfterFunc(n.member.timeout, func() { n.finish(key, backend.NoReply) })
	n.pending[key] = pendingRequest{done, timer}
	n.mu.Unlock()
	if !n.write(line, len(line)+maxUnread) {
		n.finish(key, backend.NotSent)
	}
}

// deliver completes the request that a message answers, and reports whether that was pending.
func (n *lineNode) deliver(message jsonl.Message) bool {
	id, ok := message.Body.Int("in_reply_to")
	return ok && n.finish(requestKey{message.Dest, id}, n.replyOf(message.Body))
}

// replyOf returns a reply that the node has written. A program has no probe, so it is taken at its
// word if it says that it is unavailable or has timed out. Code 13 says less: Maelstrom's libraries
// send it for any error that a handler returns.
func (n *lineNode) replyOf(body jsonl.Object) backend.Reply {
	reply := backend.Verbatim(body)
	if reply.IsError() {
		code, hasCode := body.Int("code")
		isOutage := code == official.Timeout || code == official.TemporarilyUnavailable
		reply.Chosen = !hasCode || !isOutage
	}
	return reply
}

func (n *lineNode) finish(key requestKey, reply backend.Reply) bool {
	n.mu.Lock()
	request, ok := n.pending[key]
	delete(n.pending, key)
	n.mu.Unlock()
	if ok {
		request.timeout.Stop()
		request.done(reply)
	}
	return ok
}

// Receive implements backend.Backend.
func (n *lineNode) Receive(from string, body jsonl.Object) { n.writeMessage(from, body.Text()) }

// PeerChanged implements backend.Backend. A program would not understand the event.
func (n *lineNode) PeerChanged(string, backend.PeerEvent) {}

// Drain implements backend.Backend. A Node shuts down by itself when its context ends.
func (n *lineNode) Drain() {}

// Close implements backend.Backend.
func (n *lineNode) Close() error {
	n.mu.Lock()
	pending := maps.Clone(n.pending)
	n.mu.Unlock()
	for key := range pending {
		n.finish(key, backend.NoReply)
	}
	return nil
}

// split splits a text that is known to be a JSON object.
func split(text []byte) jsonl.Object {
	object, _ := jsonl.Split(text)
	return object
}
