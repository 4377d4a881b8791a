package figures

import (
	"math"
	"slices"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/history"
)

// directSpans has, for each node, the intervals in which it reaches the leader directly, whichever
// node that is: it has two-way links to all the nodes that can lead. This depends only on the
// faults, so it selects the same operations for programs that do not report their leader.
type directSpans map[string][]Span

func (m *Facts) newDirectSpans() directSpans {
	spans := directSpans{}
	for _, s := range StretchesOf(m.Phases, m.Eras) {
		leaders := members.PossibleLeaders(s.Grudge, s.Electorate)
		for _, id := range m.Nodes {
			isCut := func(leader string) bool { return !s.Grudge.Linked(id, leader) }
			if len(leaders) > 0 && !slices.ContainsFunc(leaders, isCut) {
				spans[id] = extend(spans[id], s.Span)
			}
		}
	}
	return spans
}

// cover reports whether the node of an operation reached the leader directly from the invocation
// to the reply.
func (d directSpans) cover(o *history.Op) bool {
	return slices.ContainsFunc(d[o.Node], func(s Span) bool {
		return s.From <= o.Invoked.Time && o.Returned.Time < s.To
	})
}

// firstServed returns the time of the first reply to a served operation.
func (m *Facts) firstServed() time.Duration {
	first := time.Duration(math.MaxInt64)
	for _, o := range m.Ops {
		if o.Served() {
			first = min(first, o.Returned.Time)
		}
	}
	return first
}
