package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/history"
)

// This file explains the anomalies of counters whose nodes send them to each other. Most rules
// compute what the nodes would end with if they made a certain mistake, and compare.

// addedAt returns the sum of the adds that were made at a node.
func (c tally) addedAt(node string) (total int) {
	for _, op := range c.adds {
		if op.Node == node {
			total += deltaOf(op)
		}
	}
	return total
}

// gossip returns the messages in which the nodes of a counter send each other numbers. It returns
// nil if they use a service, or if messages are missing.
func (r *run) gossip() []*message {
	t := r.traffic()
	if !r.isCounter() || !t.complete || t.usesServices() {
		return nil
	}
	return where(t.betweenNodes(), func(m *message) bool { return len(m.numbers()) > 0 })
}

// leaves returns the numbers of a message's payload by their paths.
func (m *message) leaves() map[string]int {
	all := map[string]int{}
	var visit func(path string, value gjson.Result)
	visit = func(path string, value gjson.Result) {
		if value.Type == gjson.Number {
			all[path] = int(value.Int())
		} else if value.IsObject() || value.IsArray() {
			value.ForEach(func(name, member gjson.Result) bool {
				if path != "" || !isEnvelope(name.Str) {
					visit(path+"/"+name.String(), member)
				}
				return true
			})
		}
	}
	visit("", gjson.Parse(m.Body))
	return all
}

// lastGossip shows what the wrong read of a counter rests on, if that has awaited no answer. It
// gives advice if dropped messages account for the final reads.
func lastGossip(r *run, a checker.Anomaly) explanation {
	if e := r.gossipNotResent(a); e.advice != "" {
		return e
	}
	t, read := r.traffic(), last(r.requestsFor(a))
	isAwaited := func(call *message) bool { return call.reply != nil && read.spans(call.reply) }
	if read == nil || slices.ContainsFunc(t.callsOf(read), isAwaited) {
		return explanation{}
	}
	m := last(where(between(t.to[read.Dest], -forever, read.Sent), func(m *message) bool {
		return !t.isClient(m.Src) && m.payload() != ""
	}))
	if m == nil {
		return explanation{}
	}
	seen := []string{"the last data that was sent to " + read.Dest + " before its read:"}
	return explanation{evidence: append(seen, lines(m.request, m)...)}
}

// countPerNode is the remedy for all wrong merges. A part of it would lead to another of them.
func (r *run) countPerNode() string {
	if r.Workload == "pn-counter" {
		return "For each node, keep increments and decrements in two separate counts that only " +
			"grow. Send these, merge each by its maximum, and read the difference of their sums."
	}
	return "Keep a count for each node. Send these, merge each by its maximum, and read their sum."
}

// sendTotals reports whether each sender has sent a number that is too large to be a delta. Nodes
// that send their deltas to a leader merge nothing.
func (c tally) sendTotals(gossip []*message) bool {
	largest := 0
	for _, add := range c.adds {
		largest = max(largest, deltaOf(add))
	}
	sendsTotal := map[string]bool{}
	for _, m := range gossip {
		sendsTotal[m.Src] = sendsTotal[m.Src] || last(m.numbers()) > largest
	}
	return every(gossip, func(m *message) bool { return sendsTotal[m.Src] })
}

// maximumOfTotals finds nodes that exchange one total, and agree on one that is too low.
func maximumOfTotals(r *run, a checker.Anomaly) explanation {
	c, gossip := r.tally(a), r.gossip()
	m := last(gossip)
	hasOneNumber := func(m *message) bool { return len(m.leaves()) == 1 }
	if r.strictExample(counters.Fell).Name != "" || !every(gossip, hasOneNumber) {
		return explanation{}
	}
	total := last(m.numbers())
	agrees := func(read *history.Op) bool { return valueOf(read) == total }
	if total >= c.least || !every(r.finalReads(), agrees) || !c.sendTotals(gossip) {
		return explanation{}
	}
	return explanation{
		evidence: append(lines(m), fmt.Sprintf("all nodes agree on %d, but the adds total %d",
			total, c.least)),
		advice: "The nodes exchange a single total, so one of two concurrent adds is lost in a " +
			"merge. " + r.countPerNode(),
		atAnySpeed: true,
	}
}

// maximumOfSignedCounts finds counts that fall in the messages, while the nodes end as if they
// had kept the highest.
func maximumOfSignedCounts(r *run, a checker.Anomaly) explanation {
	c, highest := r.tally(a), 0
	for _, node := range r.Nodes {
		count, peak := 0, 0
		for _, add := range c.adds {
			if add.Node == node {
				count += deltaOf(add)
				peak = max(peak, count)
			}
		}
		highest += peak
	}
	if !every(c.wrong, func(read *history.Op) bool {
		return c.most < valueOf(read) && valueOf(read) <= highest
	}) {
		return explanation{}
	}
	before := map[string]*message{}
	// A node that sends deltas sends nothing once the adds have ended, whereas counts go on.
	gossip := r.gossip()
	if len(gossip) == 0 || len(c.adds) == 0 ||
		last(gossip).Sent < last(c.adds).Returned.Time+time.Second {
		return explanation{}
	}
	for _, m := range gossip {
		if own, ok := m.ownCount(); ok {
			if earlier, known := before[m.Src].ownCount(); known && own < earlier {
				return explanation{
					evidence: lines(before[m.Src], m),
					advice: "A node's count falls, but the nodes end too high, as if they kept " +
						"the maximum of each count. " + r.countPerNode(),
				}
			}
			before[m.Src] = m
		}
	}
	return explanation{}
}

// ownCount returns the only number of a message, or the only one under the name of its sender.
// m may be nil.
func (m *message) ownCount() (count int, ok bool) {
	if m == nil {
		return 0, false
	}
	leaves, found := m.leaves(), 0
	for path, n := range leaves {
		if len(leaves) == 1 || strings.HasSuffix(path, "/"+m.Src) {
			count, found = n, found+1
		}
	}
	return count, found == 1
}

// repeatsAdded finds a node that ends too high, with the sum of all numbers that it has received.
func repeatsAdded(r *run, a checker.Anomaly) explanation {
	c := r.tally(a)
	read := first(c.wrong)
	if read == nil || valueOf(read) <= c.most {
		return explanation{}
	}
	foreign := valueOf(read) - c.addedAt(read.Node)
	received := where(r.gossip(), func(m *message) bool {
		return m.Dest == read.Node && m.delivered()
	})
	slices.SortStableFunc(received, func(a, b *message) int { return cmp.Compare(a.End, b.End) })
	sums := map[string]int{} // by path, and of all paths under ""
	for i, m := range received {
		for path, n := range m.leaves() {
			sums[path], sums[""] = sums[path]+n, sums[""]+n
		}
		// The node may not have handled its last messages before the read.
		isRecent := i == len(received)-1 || received[i+1].End >= read.Invoked.Time-time.Second
		if isRecent && slices.Contains(slices.Collect(maps.Values(sums)), foreign) {
			return explanation{
				evidence: append(lines(m), fmt.Sprintf("%s ends with its own adds plus the "+
					"numbers in %d such messages", read.Node, i+1)),
				advice: "The node adds up what its peers send, so it counts the same add again " +
					"with each message that repeats it. " + r.countPerNode(),
			}
		}
	}
	return explanation{}
}
