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
	"maelraft/maelstrom/internal/node/proxy"
	"maelraft/maelstrom/internal/node/request"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// defaultTimeout answers a request before a Maelstrom client, which waits a second, times out.
const defaultTimeout = 850 * time.Millisecond

// maxAdminRequest limits the size of requests that are not the service's. A membership change can
// take seconds, and should not hold much of a front end's budget meanwhile.
const maxAdminRequest = 32 << 10

// Submit implements backend.Backend.
func (n *Node) Submit(from backend.Request, done func(backend.Reply)) {
	r := n.newRequest(from)
	r.Timeout = cmp.Or(r.Timeout, defaultTimeout)
	if n.isMembershipChange(r) {
		r.Timeout *= backend.ChangeTimeoutFactor
	}
	r.Deadline = time.Now().Add(r.Timeout)
	if !r.IsReadOnly() { // reads have no session
		r.Seen = n.proxy.LatestSeen(n.Status().Applied)
	}

	reply := func(reply backend.Reply) {
		if reply.Code == official.MalformedRequest || reply.Code == official.NotSupported {
			n.cfg.Drops.Reject(reply.Code)
		}
		reply.ReadOnly = r.IsReadOnly()
		reply.Deadline = r.Deadline
		done(reply)
	}
	switch {
	case r.Kind == 0 && len(r.Body.Text()) > maxAdminRequest:
		reply(backend.Error(official.MalformedRequest,
			fmt.Sprintf("only operations may be longer than %d bytes", maxAdminRequest)))
	case r.Type == backend.TypeStatus:
		reply(n.statusReply())
	case !n.accept():
		reply(request.ShuttingDown)
	default:
		n.serveOrForward(r, func(r backend.Reply) {
			reply(r)
			n.pending.Done()
		})
	}
}

// serveOrForward has this node or a member execute a request, and calls done exactly once.
func (n *Node) serveOrForward(r *request.Request, done func(backend.Reply)) {
	n.serve(r, func(o request.Outcome) {
		if o.NotServing {
			n.proxy.Forward(r, func(o request.Outcome) { n.replyOrRetry(r, o, done) })
			return
		}
		if o.Overloaded {
			n.cfg.Drops.Reject(o.Reply.Code)
		}
		n.replyOrRetry(r, o, done)
	})
}

// replyOrRetry passes a reply to done, unless the operation has timed out on an estimate that has
// grown since. That happens to the requests that arrive before the latency is known. A retry is
// safe, because a read changes nothing and sessions execute a write once.
func (n *Node) replyOrRetry(r *request.Request, o request.Outcome, done func(backend.Reply)) {
	reply := o.Reply
	isUnserved := reply.Code == official.TemporarilyUnavailable || reply.Code == official.Crash
	isReplicated := r.Kind == service.Read || r.Kind == service.Write
	if isUnserved && isReplicated && r.TimeLeft() <= 0 && r.ExtendDeadline() {
		r.MayBeExecuted = r.MayBeExecuted || reply.Code == official.Crash
		// The driver and the proxy must not be called from their callbacks.
		if n.startRetry(func() { n.serveOrForward(r, done) }) {
			return
		}
	}
	if r.MayBeExecuted && !r.IsSettledBy(o) && reply.Code != official.Crash {
		reply = failed(raft.ErrUnknown).Reply
	}
	done(reply)
}

func (n *Node) newRequest(r backend.Request) *request.Request {
	typ := r.Body.Type()
	return &request.Request{Request: r, Type: typ, Kind: n.cfg.Service.ops[typ]}
}

// serve executes a request on this node, and calls done exactly once.
func (n *Node) serve(r *request.Request, done func(request.Outcome)) {
	switch {
	case r.Kind != 0:
		n.serveOperation(r, done)
	case n.waitsForHungDisk(r):
		done(diskHangs)
	case r.Type == backend.TypeBarrier:
		n.replica.barrier(r, done)
	case r.Type == backend.TypeConfiguration:
		done(n.configuration())
	case r.Type == backend.TypeTransfer || n.isMembershipChange(r):
		n.serveChange(r, done)
	case r.Type == "":
		done(request.Rejected(official.MalformedRequest, "the body has no type that is a string"))
	default:
		served := strings.Join(slices.Sorted(maps.Keys(n.cfg.Service.ops)), ", ")
		done(request.Rejected(official.NotSupported,
			fmt.Sprintf("unknown type %q: the service %s has %s",
				jsonl.Excerpt([]byte(r.Type)), n.cfg.Service.Name, served)))
	}
}

// serveOperation is serve for a request of the service.
func (n *Node) serveOperation(r *request.Request, done func(request.Outcome)) {
	switch failure := n.failure(); {
	case failure != nil:
		done(request.Rejected(official.Crash, "this node has failed: "+failure.Error()))
	case n.comparer.IsOutvoted():
		done(refusedAsOutvoted)
	case r.Kind == service.Local:
		done(request.Outcome{Reply: n.replica.local(r)})
	case r.ID < 0:
		done(request.Rejected(official.MalformedRequest, "msg_id is negative"))
	case r.Client == "": // the command would pass for a barrier
		done(request.Rejected(official.MalformedRequest, "the client has no name"))
	case n.waitsForHungDisk(r):
		done(diskHangs)
	default:
		n.replica.execute(r, n.unlessOutvoted(r, done))
	}
}

// failed returns the outcome for an error of the driver. A client takes the codes 11 and 12 as
// proof that nothing has changed, so any error that is not known to mean that gets code 13.
func failed(err error) request.Outcome {
	const unavailable = official.TemporarilyUnavailable
	var recovery *driver.RecoveryError
	switch {
	case errors.Is(err, raft.ErrUnknown):
	case errors.As(err, &recovery):
		return request.Rejected(unavailable, "not executed: "+recovery.Error())
	case errors.Is(err, raft.ErrNotServing):
		o := request.Rejected(unavailable, "not executed: this node does not serve requests")
		o.NotServing = true
		return o
	case errors.Is(err, raft.ErrUnavailable) && errors.Is(err, driver.ErrStopped):
		return request.Outcome{Reply: request.ShuttingDown}
	case errors.Is(err, raft.ErrUnavailable) && errors.Is(err, raft.ErrFull):
		return request.Rejected(unavailable, "not executed: this node's disk is full")
	case errors.Is(err, raft.ErrUnavailable):
		return request.Rejected(unavailable, "not executed: no leader served the request in time")
	case errors.Is(err, raft.ErrOverloaded):
		o := request.Rejected(unavailable,
			"not executed: too many requests are waiting at this node")
		o.Overloaded = true
		return o
	case errors.Is(err, raft.ErrTooLarge):
		return request.Rejected(official.MalformedRequest, "not executed: the command is too large")
	case errors.Is(err, driver.ErrEncoding), errors.Is(err, driver.ErrUnreadable):
		return request.Rejected(official.MalformedRequest, err.Error())
	}
	return request.Rejected(official.Crash,
		"the outcome is unknown: the request may still take effect")
}

// proxyHost is a Node as package proxy sees it.
type proxyHost struct{ *Node }

// connectProxy gives the node both sides of the proxy protocol.
func (n *Node) connectProxy() {
	n.proxy = proxy.New(proxyHost{n}, n.cfg.Drops)
	n.proxied = proxy.NewMember(proxyHost{n}, n.cfg.Drops)
}

func (h proxyHost) Run() uint64                      { return h.run() }
func (h proxyHost) IsPeer(id string) bool            { return h.cfg.IsPeer(h.cfg.NameOf(id)) }
func (h proxyHost) Send(id string, message any) bool { return h.sendJSON(id, message) }

func (h proxyHost) NewRequest(r backend.Request) *request.Request { return h.newRequest(r) }

func (h proxyHost) Nodes(status *raft.Status) (ids []raft.NodeID) {
	for _, name := range h.nodes() {
		ids = append(ids, h.idOf(name, status))
	}
	return ids
}

func (h proxyHost) Serve(r *request.Request, done func(request.Outcome)) {
	if !h.accept() {
		done(request.Outcome{Reply: request.ShuttingDown})
		return
	}
	h.serve(r, func(o request.Outcome) {
		done(o)
		h.pending.Done()
	})
}
