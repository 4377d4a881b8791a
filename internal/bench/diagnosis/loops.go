package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"maelraft/internal/bench/history"
)

// This file and loops_order.go recognize a forwarding loop by the sequence of the messages, which
// does not depend on the speed of the nodes. Counts alone prove nothing, because periodic gossip
// and retransmissions can also repeat a message as often as it arrives.

// DescribeLoop describes a message that circulates because the nodes forward whatever they receive.
// It returns "" unless the journal in dir shows that.
func DescribeLoop(dir string, h *history.History) string {
	t := openTraffic(dir, h)
	calls := where(t.betweenNodes(), func(m *message) bool { return !m.isReply() })
	isOverloaded := slices.ContainsFunc(h.Ops,
		func(op *history.Op) bool { return op.Code == history.Timeout })
	tried := map[string]bool{}
	for _, call := range calls {
		if tried[call.Type] {
			continue
		}
		tried[call.Type] = true
		ofType := where(calls, func(m *message) bool { return m.Type == call.Type })
		m := find(ofType, t.causesOf(ofType).hasCircled)
		if m == nil && isOverloaded && t.eachCopyHasArrived(ofType) {
			m = resentOnReturn(t.withUniqueContent(ofType))
		}
		if m != nil {
			return fmt.Sprintf("%s sent %s a %s again when it came back, and no node sent one "+
				"that it had not received", m.Src, m.Dest, m.kind())
		}
	}
	return ""
}

// content identifies the copies of a message, also if a node has renamed its fields.
func (m *message) content() string { return fmt.Sprint(m.numbers()) }

// withUniqueContent returns the calls whose content at most one request of a client has had. Other
// equal calls, such as the deltas of a counter, need not be copies of one message.
func (t *traffic) withUniqueContent(calls []*message) []*message {
	requested := map[string]int{}
	for _, node := range t.nodes {
		for _, m := range t.to[node] {
			if t.isClient(m.Src) {
				requested[m.content()]++
			}
		}
	}
	return where(calls, func(m *message) bool { return requested[m.content()] <= 1 })
}

// copyOn identifies the copies of a message on a link.
type copyOn struct {
	habit
	content string
}

// eachCopyHasArrived reports whether no node has ever sent a message on a link more often than it
// had received it. A timer breaks that rule as soon as the peers take longer than its period.
func (t *traffic) eachCopyHasArrived(calls []*message) bool {
	inboxes, received, sent := map[string][]*message{}, map[[2]string]int{}, map[copyOn]int{}
	for _, node := range t.nodes {
		inboxes[node] = t.inbox(node, calls[0].Type)
	}
	for _, m := range calls {
		inbox := inboxes[m.Src]
		for ; len(inbox) > 0 && inbox[0].End <= m.Sent; inbox = inbox[1:] {
			received[[2]string{m.Src, inbox[0].content()}]++
		}
		inboxes[m.Src] = inbox
		c := copyOn{m.habit(), m.content()}
		if sent[c]++; sent[c] > received[[2]string{m.Src, c.content}] {
			return false
		}
	}
	return true
}

// resentOnReturn returns the second copy of a new message, if its origin has sent minRounds copies
// of an older one on the link since the first. A timer repeats its messages in turn, whereas those
// of a growing loop multiply. This evidence holds in any order of the threads. It may return nil.
func resentOnReturn(calls []*message) *message {
	origins, byLink := map[string]string{}, map[habit][]string{}
	firsts, counts := map[copyOn]int{}, map[copyOn]int{}
	for _, m := range calls {
		c := copyOn{m.habit(), m.content()}
		origins[c.content] = cmp.Or(origins[c.content], m.Src)
		switch counts[c]++; {
		case counts[c] == 1:
			firsts[c] = len(byLink[c.habit])
		case counts[c] == 2 && origins[c.content] == m.Src:
			since := map[string]int{}
			for _, other := range byLink[c.habit][firsts[c]:] {
				isOlder := firsts[copyOn{c.habit, other}] < firsts[c]
				if since[other]++; isOlder && since[other] >= minRounds {
					return m
				}
			}
		}
		byLink[c.habit] = append(byLink[c.habit], c.content)
	}
	return nil
}
