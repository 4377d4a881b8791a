package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/history"
)

// This file explains operations that timed out.

// timedOut returns the request of an operation that timed out although its node received it. It
// returns nil for other operations, and if messages are missing.
func (r *run) timedOut(op *history.Op) *message {
	t := r.traffic()
	request := t.lastRequest(op)
	if op.Code != history.Timeout || !t.complete || request == nil || !request.delivered() ||
		r.HaltsNodesDuring(op) {
		return nil
	}
	return request
}

// isCutOff reports whether the network has dropped a request or its reply.
func isCutOff(call *message) bool {
	isReplyDropped := call.reply != nil && !call.reply.delivered()
	return !call.delivered() || isReplyDropped
}

// clientRequests returns the requests of clients that were sent to a node from a time on.
func (t *traffic) clientRequests(node string, from time.Duration) []*message {
	return where(between(t.to[node], from, forever), func(m *message) bool {
		return t.isClient(m.Src) && m.Type != "init" && m.Type != "status"
	})
}

func isUnanswered(request *message) bool { return request.reply == nil }

// isStuck reports whether a node has got requests of clients after a time, and has done nothing
// about them: it has answered none, and has sent nothing to peers or services since the last.
func (t *traffic) isStuck(node string, after time.Duration) bool {
	later := t.clientRequests(node, after+1)
	if !every(later, isUnanswered) {
		return false
	}
	return len(where(t.calls(node, last(later).Sent, forever), (*message).isRequest)) == 0
}

// callsBecauseOf returns the requests that a node sent because of a request that it never answered.
func (r *run) callsBecauseOf(request *message) []*message {
	t := r.traffic()
	calls := t.promptedBy(request)
	if t.isStuck(request.Dest, request.Sent) {
		calls = t.callsOf(request)
	}
	return where(calls, func(call *message) bool {
		return call.isRequest() && every(call.during, isUnanswered)
	})
}

// periodicTypes returns the types of the calls that a node sends by a timer. It sends more of them
// on a link than it gets requests, and unlike retries they do not begin with a client's request.
func (t *traffic) periodicTypes(node string) map[string]bool {
	requests := t.clientRequests(node, -forever)
	byLink := map[[2]string][]*message{}
	for _, call := range t.calls(node, -forever, forever) {
		link := [2]string{call.Type, call.Dest}
		byLink[link] = append(byLink[link], call)
	}
	periodic := map[string]bool{}
	for _, calls := range byLink {
		causesFirst := func(m *message) bool {
			return m.Sent <= calls[0].Sent && calls[0].Sent <= m.End+reaction
		}
		if len(calls) > len(requests) && !slices.ContainsFunc(requests, causesFirst) {
			periodic[calls[0].Type] = true
		}
	}
	return periodic
}

// waitForReply explains a request that a node never answered after it had sent one of its own.
func waitForReply(r *run, op *history.Op) explanation {
	request := r.timedOut(op)
	if request == nil || request.reply != nil {
		return explanation{}
	}
	calls := r.callsBecauseOf(request)
	if len(calls) == 0 {
		return explanation{}
	}
	call := cmp.Or(find(calls, isCutOff), find(calls, isUnanswered), last(calls))
	switch {
	case isCutOff(call) && slices.ContainsFunc(calls, call.isRetriedBy):
	case isCutOff(call) && r.neverSucceeds(op): // it fails without a fault too
	case isCutOff(call):
		return r.waitForDropped(op, call)
	case call.reply == nil:
		return r.waitForPeer(request, call)
	case call.reply.code() != 0 && r.mayFailOnError(request):
	case r.neverUsesReplies(op.Node, call):
		return explanation{advice: fmt.Sprintf("%s was sent the reply, but did nothing after it. "+
			"It is blocked: a handler must not wait for a reply on the thread that reads stdin, "+
			"or while it holds a lock that the reply needs.", op.Node)}
	}
	return explanation{}
}

// waitForDropped explains a call that was sent once, and that the network has cut off.
func (r *run) waitForDropped(op *history.Op, call *message) explanation {
	seen := fmt.Sprintf("%s waits for a reply from %s that the network has dropped.",
		op.Node, call.Dest)
	switch {
	case !slices.ContainsFunc(sample(r.failedLike(op)), r.staysCutOff):
		return explanation{advice: seen + " Give the request a timeout and retry it."}
	case r.mayAnswerEarly(op):
		return explanation{advice: seen + " A partition outlasts the client's timeout, so " +
			"answer the client without waiting, and resend in the background."}
	}
	return explanation{}
}

// staysCutOff reports whether a partition has separated a node from others during all of an
// operation. No retry may then come through before the client gives up.
func (r *run) staysCutOff(op *history.Op) bool {
	moments := []history.Moment{op.Invoked}
	for _, n := range r.Notes {
		if op.Invoked.Index < n.Index && n.Index < op.Returned.Index {
			moments = append(moments, n.Moment)
		}
	}
	return every(moments, func(at history.Moment) bool { return len(r.Apart(op.Node, at)) > 0 })
}

// mayAnswerEarly reports whether a node can answer an operation before its peers have replied. In
// other workloads, and in a read, the answer may depend on those replies.
func (r *run) mayAnswerEarly(op *history.Op) bool {
	return slices.Contains([]string{"echo", "broadcast", "add"}, op.Entry().F)
}

func (m *message) isRetriedBy(later *message) bool {
	return later.ID > m.ID && later.habit() == m.habit() && later.payload() == m.payload() &&
		hasOneClient(later) && !later.mayServePeer
}

// waitForPeer explains a call that a peer received and never answered.
func (r *run) waitForPeer(request, call *message) explanation {
	t, node, peer := r.traffic(), call.Src, call.Dest
	var e explanation
	fromPeer := where(t.from[peer], func(m *message) bool { return m.Dest == node })
	unlinked := find(between(fromPeer, call.Sent, forever), func(m *message) bool {
		return m.Type == call.Type+"_ok" && m.request == nil
	})
	back := last(where(fromPeer, func(m *message) bool { return m.isRequest() && isUnanswered(m) }))
	answersType := slices.ContainsFunc(t.betweenNodes(), func(m *message) bool {
		return m.Type == call.Type && m.reply != nil
	})
	switch {
	case isService(peer):
	case unlinked != nil:
		e.evidence = append(e.evidence, unlinked.String())
		e.advice = fmt.Sprintf("%s waits for %s, whose %s does not name the request. Set "+
			"in_reply_to to the request's msg_id in replies to nodes too.",
			node, peer, unlinked.kind())
	case back != nil && !wasFreeFor(back, call) && !wasFreeFor(call, back) &&
		t.isStuck(node, request.Sent) && t.isStuck(peer, max(back.Sent, call.Sent)):
		e.evidence = append(e.evidence, back.String(),
			"neither request got a reply, and neither node answered a client again")
		e.advice = fmt.Sprintf("This is a deadlock: %s and %s wait for each other. A handler must "+
			"not block other messages, or hold a lock, while it waits for a reply.", node, peer)
	case !answersType && !r.mayAnswerEarly(request.op):
		e.advice = fmt.Sprintf("No node ever answers a %s message from a node, but %s waits for "+
			"%s. Make that handler reply to nodes too.", call.kind(), node, peer)
	case !answersType:
		e.advice = fmt.Sprintf("No node ever answers a %s message from a node, so %s must not "+
			"wait for %s. Reply to the client without waiting, or make that handler reply too.",
			call.kind(), node, peer)
	}
	return e
}

// wasFreeFor reports whether the sender of a call had received another call well before it began
// the work that it now waits in. Waiting is then not what has kept it from answering. A call with
// the same payload may come from the handler of the received one.
func wasFreeFor(own, received *message) bool {
	cameLater := func(request *message) bool { return request.End > received.End+reaction }
	return every(own.during, cameLater) && own.payload() != received.payload()
}

// neverUsesReplies reports whether a node is stuck after a call that precedes its first reply.
func (r *run) neverUsesReplies(node string, call *message) bool {
	t := r.traffic()
	earliest := find(t.calls(node, -forever, call.Sent), (*message).isRequest)
	return earliest.reply != nil && call.Sent <= earliest.reply.End && t.isStuck(node, call.Sent)
}

// mayFailOnError reports whether a node may have stopped in handling an error, and not in waiting
// for it: it has printed an exception, or a handler of such a request has got past its call.
func (r *run) mayFailOnError(request *message) bool {
	t := r.traffic()
	answered := where(t.sameType(request), func(m *message) bool { return m.reply != nil })
	hasUsedReply := func(m *message) bool {
		return slices.ContainsFunc(t.promptedBy(m), func(call *message) bool {
			return call.reply != nil && m.spans(call.reply)
		})
	}
	return r.behindMissingReply(request).exists() ||
		slices.ContainsFunc(sample(answered), hasUsedReply)
}

// noReply explains a request after which a node sent nothing that belongs to it.
func noReply(r *run, op *history.Op) explanation {
	request := r.timedOut(op)
	if request == nil || request.reply != nil || len(r.callsBecauseOf(request)) > 0 ||
		r.hasFirstException(op.Node) {
		return explanation{}
	}
	t, node, kind := r.traffic(), op.Node, request.kind()
	ofType := t.sameType(request)
	unanswered := where(ofType, isUnanswered)
	awaited := find(t.calls(node, request.End-time.Second, request.End-1), func(call *message) bool {
		return call.reply != nil && call.reply.End > request.End
	})
	var e explanation
	switch {
	case len(r.stalls) > 0 && r.failure != nil: // the error quotes them
	case len(r.stalls) > 0:
		e.evidence = slices.Concat(e.evidence, r.stalls[:1], r.lastSent(node))
		e.leads = t.isStuck(node, request.Sent)
	case t.isStuck(node, request.Sent) && t.answersSomeOf(t.clientRequests(node, request.Sent)):
		e.evidence, e.leads = append(e.evidence, r.lastSent(node)...), true
	case len(unanswered) == len(ofType) && !t.mayAwaitCall(request):
		e.evidence = append(e.evidence, fmt.Sprintf("the nodes got %s, and answered none",
			printable.Count(len(ofType), kind+" request", kind+" requests")))
		e.advice = fmt.Sprintf("%s has answered other messages, but no %s request. Its handler is "+
			"missing, or never sends %[2]s_ok; 'maelraft help %s' has an example.",
			node, kind, r.Workload)
	case awaited != nil:
		e.evidence = []string{
			"the request came while " + node + " awaited the reply to this:", awaited.String(),
		}
	}
	return e
}

// mayAwaitCall reports whether a node has sent a request during that of a client, other than by a
// timer, and has got no reply. Its handler may then exist, and wait after some slow work.
func (t *traffic) mayAwaitCall(request *message) bool {
	periodic := t.periodicTypes(request.Dest)
	return slices.ContainsFunc(t.callsOf(request), func(call *message) bool {
		isTimed := periodic[call.Type] || t.unprompted[call.habit()]
		return call.isRequest() && isUnanswered(call) && !isTimed
	})
}

// answersSomeOf reports whether any node has answered a request with the type of one of these.
func (t *traffic) answersSomeOf(requests []*message) bool {
	types := map[string]bool{}
	for _, m := range requests {
		types[m.Type] = true
	}
	return slices.ContainsFunc(t.all, func(m *message) bool {
		return t.isClient(m.Src) && types[m.Type] && m.reply != nil
	})
}

// sameType returns the requests of clients that have the type of one, and that a node received.
func (t *traffic) sameType(request *message) []*message {
	return where(t.all, func(m *message) bool {
		return t.isClient(m.Src) && m.Type == request.Type && m.delivered()
	})
}

// lastSent shows the point at which a node has stopped answering.
func (r *run) lastSent(node string) []string {
	t := r.traffic()
	m := last(where(t.from[node], func(m *message) bool { return t.isClient(m.Dest) }))
	if m == nil {
		return nil
	}
	return append([]string{node + " answered no client after this:"}, lines(m.request, m)...)
}
