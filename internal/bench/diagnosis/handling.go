package diagnosis

import (
	"cmp"
	"slices"
	"sort"
	"strconv"
	"time"

	"maelraft/internal/bench/history"
)

// This file finds the messages that belong to an operation. A node does not say for which request
// it sends a message, so the time and the keys decide. A node that handles several requests at once
// has the messages of all of them in that time, and the rules must allow for that.

// reaction is the time within which a node sends what a message has prompted.
const reaction = 25 * time.Millisecond

// habit is a type of call from a node to a destination.
type habit struct{ src, dest, kind string }

func (m *message) habit() habit { return habit{m.Src, m.Dest, m.Type} }

// attribute records for each call what its node was handling.
func (t *traffic) attribute() {
	t.unprompted = map[habit]bool{}
	current := map[string]*history.Op{} // by client
	open, servesPeer := map[string][]*message{}, map[string]time.Duration{}
	for _, m := range t.all {
		switch {
		case m.isReply() || t.isClient(m.Dest):
		case t.isClient(m.Src):
			m.op = cmp.Or(m.op, current[m.Src])
			current[m.Src] = m.op
			if m.op != nil {
				open[m.Dest] = append(open[m.Dest], m)
			}
		default:
			isOpen := func(request *message) bool { return request.spans(m) }
			if !every(open[m.Src], isOpen) { // otherwise the calls share one list
				open[m.Src] = where(open[m.Src], isOpen)
			}
			until, wasCalled := servesPeer[m.Src]
			m.during, m.mayServePeer = open[m.Src], wasCalled && m.Sent <= until
			if len(m.during) == 0 && !m.mayServePeer && m.Sent > 0 { // init prompts the earlier ones
				t.unprompted[m.habit()] = true
			}
			if m.reply != nil {
				servesPeer[m.Dest] = max(servesPeer[m.Dest], m.reply.Sent)
			} else if m.delivered() {
				servesPeer[m.Dest] = max(servesPeer[m.Dest], m.End+reaction)
			}
		}
	}
}

// hasOneClient reports whether a call was sent while its node had a single request of a client.
func hasOneClient(call *message) bool { return len(call.during) == 1 }

// closed returns when a client's request got its reply, or else when the client gave up.
func (m *message) closed() time.Duration {
	if m.reply != nil {
		return m.reply.Sent
	}
	return max(m.op.Returned.Time, m.End+reaction) // an operation of the setup has no times
}

// spans reports whether a call was sent while a client's request was open. Times can be equal.
func (m *message) spans(call *message) bool {
	return m.ID < call.ID && call.Sent <= m.closed() && (m.reply == nil || call.ID < m.reply.ID)
}

// timedOut reports whether the client has given up on its request.
func (m *message) timedOut() bool {
	if m.reply == nil {
		return true
	}
	return m.op.Code == history.Timeout && m.reply.Sent > m.op.Returned.Time
}

// subjects returns the numbers of the keys or the element that a message names in the workloads'
// own fields. Nodes tend to keep these in what they forward, and in the keys of a service.
func (m *message) subjects() []string {
	if m.named == nil {
		fields := m.field("[key,keys,message,element,offsets.@keys,txn.#.1]")
		m.named = append([]string{}, number.FindAllString(fields.Raw, -1)...)
	}
	return m.named
}

func (m *message) isAbout(subjects ...string) bool {
	isWanted := func(subject string) bool { return slices.Contains(subjects, subject) }
	return slices.ContainsFunc(m.subjects(), isWanted)
}

// callsOf returns the calls that a node made while a client's request was open, except those that
// fit another request better: by their subject, or because that came and went while this one hung.
func (t *traffic) callsOf(request *message) []*message {
	own := request.subjects()
	return where(t.calls(request.Dest, request.Sent, request.closed()), func(call *message) bool {
		fitsBetter := func(other *message) bool {
			overtakes := request.timedOut() && !other.timedOut() && other.Sent > request.End+reaction
			return other != request && (overtakes || call.isAbout(other.subjects()...))
		}
		return request.spans(call) &&
			(!slices.ContainsFunc(call.during, fitsBetter) || call.isAbout(own...))
	})
}

// promptedBy returns those calls of a request that closely follow it or the answer to such a call,
// and their retries.
func (t *traffic) promptedBy(request *message) (all []*message) {
	periodic, sent := t.periodicTypes(request.Dest), map[string]bool{}
	prompted := request.End
	for _, call := range t.callsOf(request) {
		content := call.Type + call.payload()
		isLateAndNew := call.Sent > prompted+reaction && !sent[content]
		if periodic[call.Type] || isLateAndNew {
			continue
		}
		all, sent[content] = append(all, call), true
		if call.reply != nil {
			prompted = max(prompted, call.reply.End)
		}
	}
	return all
}

// callsAfter returns the calls with which a node may have passed an update on after its reply:
// those that have its element, or else those that precede the next request.
func (t *traffic) callsAfter(request *message) []*message {
	if request.reply == nil || !isUpdate(request.op) {
		return nil
	}
	later := where(t.calls(request.Dest, request.closed(), forever), func(call *message) bool {
		return call.ID > request.reply.ID
	})
	if element, _, ok := added(request.op); ok {
		return where(later, func(m *message) bool { return slices.Contains(m.numbers(), element) })
	}
	next := first(t.clientRequests(request.Dest, request.closed()+1))
	return where(between(later, -forever, request.closed()+reaction), func(call *message) bool {
		return len(call.during) == 0 && (next == nil || call.ID < next.ID)
	})
}

func (t *traffic) firstRequest(op *history.Op) *message {
	if op == nil {
		return nil
	}
	return t.requests[exchange{op.Client, op.Node, strconv.Itoa(op.MsgID)}]
}

// requestsOf returns the requests that the client of an operation sent for it. op may be nil.
func (t *traffic) requestsOf(op *history.Op) []*message {
	opening := t.firstRequest(op)
	if opening == nil || opening.op == nil {
		return nil
	}
	if op.Phase == history.Setup { // it has one request, and no times
		return []*message{opening}
	}
	sent := between(t.from[op.Client], opening.Sent, op.Returned.Time)
	return where(sent, func(m *message) bool { return m.op == opening.op })
}

// lastRequest returns the request that decided the outcome of an operation, or nil.
func (t *traffic) lastRequest(op *history.Op) *message { return last(t.requestsOf(op)) }

// between returns those of the messages, which are in the order of sending, that were sent in a
// period.
func between(all []*message, from, to time.Duration) []*message {
	begin := sort.Search(len(all), func(i int) bool { return all[i].Sent >= from })
	end := sort.Search(len(all), func(i int) bool { return all[i].Sent > to })
	return all[begin:max(begin, end)]
}

// forever is later than any message.
const forever = time.Duration(1<<63 - 1)

// calls returns what a node sent to peers and services in a period, other than replies.
func (t *traffic) calls(node string, from, to time.Duration) []*message {
	return where(between(t.from[node], from, to), func(m *message) bool {
		return !m.isReply() && !t.isClient(m.Dest)
	})
}

// callsFor returns the calls for the answered requests of an operation.
func (t *traffic) callsFor(op *history.Op) (all []*message) {
	if t.replyTo(op) == nil {
		return nil
	}
	for _, request := range t.requestsOf(op) {
		all = append(all, t.callsOf(request)...)
	}
	return all
}

// betweenNodes returns the messages from a node to another.
func (t *traffic) betweenNodes() []*message {
	return where(t.all, func(m *message) bool {
		return t.isNode(m.Src) && t.isNode(m.Dest) && m.Src != m.Dest
	})
}

// fromPeers returns the messages from other nodes that a node received in a period.
func (t *traffic) fromPeers(node string, from, to time.Duration) []*message {
	return where(t.to[node], func(m *message) bool {
		return t.isNode(m.Src) && m.delivered() && from <= m.End && m.End <= to
	})
}

func (t *traffic) usesServices() bool {
	return slices.ContainsFunc(t.all, func(m *message) bool { return isService(m.Dest) })
}

// replyTo returns the last reply for an operation, or nil.
func (t *traffic) replyTo(op *history.Op) *message {
	if request := t.lastRequest(op); request != nil {
		return request.reply
	}
	return nil
}

// first returns the first element, or the zero value.
func first[T any](all []T) (one T) {
	if len(all) > 0 {
		one = all[0]
	}
	return one
}

// last returns the last element, or the zero value.
func last[T any](all []T) (one T) {
	if len(all) > 0 {
		one = all[len(all)-1]
	}
	return one
}

// find returns the first element that matches, or the zero value.
func find[T any](all []T, matches func(T) bool) (one T) {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		one = all[i]
	}
	return one
}

// every reports whether there are elements and all of them match.
func every[T any](all []T, matches func(T) bool) bool {
	return len(all) > 0 && !slices.ContainsFunc(all, func(one T) bool { return !matches(one) })
}

// namesOf returns the different names that the elements have, in order of first appearance.
func namesOf[T any](all []T, nameOf func(T) string) (names []string) {
	for _, one := range all {
		if name := nameOf(one); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// maxSample limits the operations whose messages a rule compares.
const maxSample = 100

func sample[T any](all []T) []T { return all[:min(len(all), maxSample)] }
