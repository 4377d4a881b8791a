package diagnosis

import (
	"cmp"
	"slices"
	"sort"

	"maelraft/internal/bench/history"
)

// This file recognizes nodes that forward whatever they receive, in the order of arrival. Such a
// node sends one message on a link for each that arrives, and answers a client when it has done so
// for those that preceded the request. A timer sends without an arrival, and a node that suppresses
// duplicates answers without having sent.

const (
	// minQueued is how often a request must have kept its place behind messages to forward.
	minQueued = 8
	// Threads reorder their work, so a request may miss its place by one in reorderShare of the
	// messages that were queued before it, and one in reorderShare requests by more.
	reorderShare = 4
)

// causes maps each forwarded message to the arrival that it was sent for.
type causes map[*message]*message

// hasCircled reports whether a message was forwarded unchanged from an earlier one on its link.
func (c causes) hasCircled(m *message) bool {
	for earlier := c[m]; earlier != nil; earlier = c[earlier] {
		if earlier.content() != m.content() {
			return false
		}
		if earlier.habit() == m.habit() {
			return true
		}
	}
	return false
}

// causesOf returns the causes of all calls of one type, or nil unless they are all forwarded.
func (t *traffic) causesOf(calls []*message) causes {
	byLink := map[habit][]*message{}
	for _, call := range calls {
		byLink[call.habit()] = append(byLink[call.habit()], call)
	}
	all, total := causes{}, placement{}
	for link, sent := range byLink {
		inbox := t.inbox(link.src, link.kind)
		// Many nodes do not send a message back to the peer that it came from.
		fromOthers := where(inbox, func(m *message) bool { return m.Src != link.dest })
		arrivals, p, ok := t.matchInOrder(fromOthers, sent)
		if !ok {
			arrivals, p, ok = t.matchInOrder(inbox, sent)
		}
		if !ok {
			return nil
		}
		for i, m := range sent {
			all[m] = arrivals[i]
		}
		total.kept, total.missed = total.kept+p.kept, total.missed+p.missed
	}
	if total.kept < minQueued || total.missed*reorderShare > total.kept+total.missed {
		return nil
	}
	return all
}

// inbox returns the requests of clients and the peers' calls of one type that a node has received,
// in the order of their arrival.
func (t *traffic) inbox(node, kind string) []*message {
	all := where(t.to[node], func(m *message) bool {
		isRequest := m.op != nil && m.op.Phase != history.Setup
		isPeerCall := t.isNode(m.Src) && m.Type == kind && !m.isReply()
		return m.delivered() && (isRequest || isPeerCall)
	})
	slices.SortStableFunc(all, func(a, b *message) int { return cmp.Compare(a.End, b.End) })
	return all
}

// placement counts the requests of clients that arrived behind messages which were still to be
// forwarded, by whether their replies kept that place in the node's output.
type placement struct{ kept, missed int }

// matchInOrder assumes that a node has sent one message on a link for each arrival in its inbox,
// other than a read. It returns those arrivals, and whether the order agrees with the assumption.
func (t *traffic) matchInOrder(inbox, sent []*message) ([]*message, placement, bool) {
	var arrivals []*message
	var p placement
	for _, m := range inbox {
		ahead := len(arrivals)
		if !t.isClient(m.Src) || !m.op.Entry().ReadOnly {
			arrivals = append(arrivals, m)
		}
		queued := ahead - len(between(sent, -forever, m.End))
		if !t.isClient(m.Src) || m.reply == nil || queued <= 0 {
			continue
		}
		// The node may forward an update before its reply or after it.
		place := sort.Search(len(sent), func(i int) bool { return sent[i].ID > m.reply.ID })
		if max(ahead-place, place-len(arrivals))*reorderShare <= queued {
			p.kept++
		} else {
			p.missed++
		}
	}
	for i, m := range sent {
		if i >= len(arrivals) || m.Sent < arrivals[i].End {
			return nil, p, false // no arrival has prompted it
		}
	}
	return arrivals, p, p.missed <= p.kept+1
}
