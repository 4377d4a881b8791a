package node

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// defaultTimeout answers a request before a Maelstrom client, which waits a second, times out.
const defaultTimeout = 850 * time.Millisecond

// maxAdminRequest limits the size of requests that are not the service's. A membership change can
// take seconds, and should not hold much of a front end's budget meanwhile.
const maxAdminRequest = 32 << 10

// request is a client's request, received directly or from a proxy.
type request struct {
	backend.Request
	typ      string
	kind     service.Kind // zero unless the type is one of the service's
	seen     raft.Index   // see session.Command
	deadline time.Time
	// mayBeExecuted says that an earlier attempt has timed out with an unknown outcome.
	mayBeExecuted bool
	// decoded is the operation of a failed attempt, so that the service decodes a request only once.
	decoded any
}

// timeLeft returns the time until the deadline.
func (r *request) timeLeft() time.Duration { return time.Until(r.deadline) }

// extendDeadline adopts a new estimate of the timeout, and reports whether that leaves time.
func (r *request) extendDeadline() bool {
	if r.Reestimate == nil {
		return false
	}
	more := max(r.Reestimate()-r.Timeout, 0)
	r.Timeout, r.deadline = r.Timeout+more, r.deadline.Add(more)
	return r.timeLeft() > 0
}

// isReadOnly reports whether it does not matter if the request is executed.
func (r *request) isReadOnly() bool {
	return r.kind == service.Read || r.typ == backend.TypeConfiguration ||
		r.typ == backend.TypeBarrier
}

// isSettledBy reports whether the outcome of one attempt is true of the whole request, whatever
// becomes of its other attempts. Any other error may reach the client only if none of those can
// take effect.
func (r *request) isSettledBy(o outcome) bool {
	return !o.reply.IsError() || o.final || r.isReadOnly()
}

// outcome is how an attempt of a request has ended.
type outcome struct {
	reply backend.Reply
	// final: the reply has the result that the sessions have stored, and give to every attempt.
	final bool
	// notServing: this node is not a member, or is a witness, and has not executed the request.
	notServing bool
	// forgotten: the request is older than the oldest session; see session.Forgotten.
	forgotten bool
	// overloaded: Raft has refused the request because too many others are pending.
	overloaded bool
}

// rejected returns the outcome for an error.
func rejected(code int, text string) outcome { return outcome{reply: backend.Error(code, text)} }

// Submit implements backend.Backend.
func (n *Node) Submit(from backend.Request, done func(backend.Reply)) {
	r := n.newRequest(from)
	r.Timeout = cmp.Or(r.Timeout, defaultTimeout)
	if n.isMembershipChange(r) {
		r.Timeout *= backend.ChangeTimeoutFactor
	}
	r.deadline = time.Now().Add(r.Timeout)
	if !r.isReadOnly() { // reads have no session
		r.seen = n.proxy.latestSeen(n.Status().Applied)
	}

	reply := func(reply backend.Reply) {
		if reply.Code == official.MalformedRequest || reply.Code == official.NotSupported {
			n.cfg.Drops.Reject(reply.Code)
		}
		reply.ReadOnly = r.isReadOnly()
		reply.Deadline = r.deadline
		done(reply)
	}
	switch {
	case r.kind == 0 && len(r.Body.Text()) > maxAdminRequest:
		reply(backend.Error(official.MalformedRequest,
			fmt.Sprintf("only operations may be longer than %d bytes", maxAdminRequest)))
	case r.typ == backend.TypeStatus:
		reply(n.statusReply())
	case !n.accept():
		reply(shuttingDown)
	default:
		n.serveOrForward(r, func(r backend.Reply) {
			reply(r)
			n.pending.Done()
		})
	}
}

// serveOrForward has this node or a member execute a request, and calls done exactly once.
func (n *Node) serveOrForward(r *request, done func(backend.Reply)) {
	n.serve(r, func(o outcome) {
		if o.notServing {
			n.proxy.forward(r, func(o outcome) { n.replyOrRetry(r, o, done) })
			return
		}
		if o.overloaded {
			n.cfg.Drops.Reject(o.reply.Code)
		}
		n.replyOrRetry(r, o, done)
	})
}

// replyOrRetry passes a reply to done, unless the operation has timed out on an estimate that has
// grown since. That happens to the requests that arrive before the latency is known. A retry is
// safe, because a read changes nothing and sessions execute a write once.
func (n *Node) replyOrRetry(r *request, o outcome, done func(backend.Reply)) {
	reply := o.reply
	isUnserved := reply.Code == official.TemporarilyUnavailable || reply.Code == official.Crash
	isReplicated := r.kind == service.Read || r.kind == service.Write
	if isUnserved && isReplicated && r.timeLeft() <= 0 && r.extendDeadline() {
		r.mayBeExecuted = r.mayBeExecuted || reply.Code == official.Crash
		// The driver and the proxy must not be called from their callbacks.
		if n.startRetry(func() { n.serveOrForward(r, done) }) {
			return
		}
	}
	if r.mayBeExecuted && !r.isSettledBy(o) && reply.Code != official.Crash {
		reply = failed(raft.ErrUnknown).reply
	}
	done(reply)
}

// shuttingDown is the reply of a node that accepts no more requests.
var shuttingDown = backend.Error(official.TemporarilyUnavailable,
	"not executed: this node is shutting down")

func (n *Node) newRequest(r backend.Request) *request {
	typ := r.Body.Type()
	return &request{Request: r, typ: typ, kind: n.cfg.Service.ops[typ]}
}

// serve executes a request on this node, and calls done exactly once.
func (n *Node) serve(r *request, done func(outcome)) {
	switch failure := n.failure(); {
	case r.kind != 0 && failure != nil:
		done(rejected(official.Crash, "this node has failed: "+failure.Error()))
	case r.kind == service.Local:
		done(outcome{reply: n.replica.local(r)})
	case r.kind != 0 && r.ID < 0:
		done(rejected(official.MalformedRequest, "msg_id is negative"))
	case r.kind != 0 && r.Client == "": // the command would pass for a barrier
		done(rejected(official.MalformedRequest, "the client has no name"))
	case n.waitsForHungDisk(r):
		done(diskHangs)
	case r.kind != 0:
		n.replica.execute(r, done)
	case r.typ == backend.TypeBarrier:
		n.replica.barrier(r, done)
	case r.typ == backend.TypeConfiguration:
		done(n.configuration())
	case r.typ == backend.TypeTransfer || n.isMembershipChange(r):
		n.serveChange(r, done)
	case r.typ == "":
		done(rejected(official.MalformedRequest, "the body has no type that is a string"))
	default:
		served := strings.Join(slices.Sorted(maps.Keys(n.cfg.Service.ops)), ", ")
		done(rejected(official.NotSupported, fmt.Sprintf("unknown type %q: the service %s has %s",
			jsonl.Excerpt([]byte(r.typ)), n.cfg.Service.Name, served)))
	}
}

// failed returns the outcome for an error of the driver. A client takes the codes 11 and 12 as
// proof that nothing has changed, so any error that is not known to mean that gets code 13.
func failed(err error) outcome {
	const unavailable = official.TemporarilyUnavailable
	var recovery *driver.RecoveryError
	switch {
	case errors.Is(err, raft.ErrUnknown):
	case errors.As(err, &recovery):
		return rejected(unavailable, "not executed: "+recovery.Error())
	case errors.Is(err, raft.ErrNotServing):
		o := rejected(unavailable, "not executed: this node does not serve requests")
		o.notServing = true
		return o
	case errors.Is(err, raft.ErrUnavailable) && errors.Is(err, driver.ErrStopped):
		return outcome{reply: shuttingDown}
	case errors.Is(err, raft.ErrUnavailable) && errors.Is(err, raft.ErrFull):
		return rejected(unavailable, "not executed: this node's disk is full")
	case errors.Is(err, raft.ErrUnavailable):
		return rejected(unavailable, "not executed: no leader served the request in time")
	case errors.Is(err, raft.ErrOverloaded):
		o := rejected(unavailable, "not executed: too many requests are waiting at this node")
		o.overloaded = true
		return o
	case errors.Is(err, raft.ErrTooLarge):
		return rejected(official.MalformedRequest, "not executed: the command is too large")
	case errors.Is(err, driver.ErrEncoding), errors.Is(err, driver.ErrUnreadable):
		return rejected(official.MalformedRequest, err.Error())
	}
	return rejected(official.Crash, "the outcome is unknown: the request may still take effect")
}

// proxyHost is a Node as package proxy sees it.
type proxyHost struct{ *Node }

// connectProxy gives the node both sides of the proxy protocol.
func (n *Node) connectProxy() {
	n.proxy = newProxy(proxyHost{n}, n.cfg.Drops)
	n.proxied = newProxyMember(proxyHost{n}, n.cfg.Drops)
}

func (h proxyHost) Run() uint64                      { return h.run() }
func (h proxyHost) IsPeer(id string) bool            { return h.cfg.IsPeer(h.cfg.NameOf(id)) }
func (h proxyHost) Send(id string, message any) bool { return h.sendJSON(id, message) }

func (h proxyHost) NewRequest(r backend.Request) *request { return h.newRequest(r) }

func (h proxyHost) Nodes(status *raft.Status) (ids []raft.NodeID) {
	for _, name := range h.nodes() {
		ids = append(ids, h.idOf(name, status))
	}
	return ids
}

func (h proxyHost) Serve(r *request, done func(outcome)) {
	if !h.accept() {
		done(outcome{reply: shuttingDown})
		return
	}
	h.serve(r, func(o outcome) {
		done(o)
		h.pending.Done()
	})
}
