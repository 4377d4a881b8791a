package figures

import (
	"fmt"
	"slices"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/subject"
)

// Span is the time interval [From, To).
type Span struct{ From, To time.Duration }

func (a Span) overlaps(b Span) bool { return a.From < b.To && b.From < a.To }

func (a Span) contains(at time.Duration) bool { return a.From <= at && at < a.To }

// sharedWith returns the total length of the parts that some spans have in common with a.
func (a Span) sharedWith(spans []Span) (sum time.Duration) {
	for _, sp := range spans {
		sum += max(min(sp.To, a.To)-max(sp.From, a.From), 0)
	}
	return sum
}

// forever ends spans that last until the end of the test and beyond.
const forever = time.Duration(1<<63 - 1)

// servableLatencies is the number of one-way delays in the definition of a servable request.
const servableLatencies = 8

// servability records when each node could have served requests.
//
// A node is connected while it has a two-way link to a node (possibly itself) with two-way links to
// a quorum (members.Reach); that node may change. A request is servable if, before the client's
// timeout, its node was connected without interruption for two election timeouts plus eight mean
// latencies, or for the whole timeout if that is shorter. A killed node loses its pending requests
// and those that arrive while it is down.
type servability struct {
	spans    map[string][]Span // when each node is connected
	majority []Span            // when any node is connected
	down     map[string][]Span // when each node is killed
	paused   map[string][]Span // when each node is paused
	severe   []Span            // see faults.Phase.Severe
	held     []Span            // see faults.Phase.Held
	limit    time.Duration     // the client timeout
	need     time.Duration     // how long the link must last
	election time.Duration     // how long the nodes may take to elect a leader
	// healthy is the same record if the severe links count as cut. Its own healthy is nil.
	healthy *servability
}

func (m *Facts) newServability() *servability {
	// The bench heals the faults when the last request has ended, which is of no use to any.
	phases := slices.DeleteFunc(slices.Clone(m.Phases),
		func(p faults.Phase) bool { return p.Ends && p.At >= m.End })
	s := m.servabilityIn(phases)
	for i, p := range phases {
		phases[i].Grudge = p.Grudge.Union(p.SevereLinks)
	}
	s.healthy = m.servabilityIn(phases)
	return s
}

func (m *Facts) servabilityIn(phases []faults.Phase) *servability {
	need := 2*m.ElectionTimeout + servableLatencies*m.Latency
	stretches := StretchesOf(phases, m.Eras)
	s := &servability{
		spans: spansOf(m.Nodes, stretches), down: map[string][]Span{}, paused: map[string][]Span{},
		limit: m.Patience, need: min(need, m.Patience), election: need,
	}
	for _, st := range stretches {
		if len(members.PossibleLeaders(st.Grudge, st.Electorate)) > 0 {
			s.majority = extend(s.majority, st.Span)
		}
	}
	for i, p := range phases {
		to := forever
		if i+1 < len(phases) {
			to = phases[i+1].At
		}
		if p.Held > 0 {
			s.held = append(s.held, Span{p.At - p.Held, p.At})
		}
		if p.Severe {
			s.severe = extend(s.severe, Span{p.At, to})
		}
		for _, id := range p.Down {
			s.down[id] = extend(s.down[id], Span{p.At, to})
		}
		for _, id := range p.Paused {
			s.paused[id] = extend(s.paused[id], Span{p.At, to})
		}
	}
	return s
}

// extend appends a span, merging it with the last one if they are adjacent.
func extend(spans []Span, next Span) []Span {
	if last := len(spans) - 1; last >= 0 && spans[last].To == next.From {
		spans[last].To = next.To
		return spans
	}
	return append(spans, next)
}

// Servable reports whether a request that a node got at a time could be served.
func (s *servability) Servable(node string, invoked time.Duration) bool {
	end := invoked + s.limit
	for _, down := range s.down[node] {
		if down.To > invoked {
			end = min(end, max(down.From, invoked))
		}
	}
	return slices.ContainsFunc(s.spans[node], func(sp Span) bool {
		return min(sp.To, end)-max(sp.From, invoked) >= s.need
	})
}

// Owed reports whether a node is at fault if it does not answer a request. Under a severe loss or
// delay on any link, the bench cannot know that: the leader may be behind that link, and stay the
// leader because its heartbeats still arrive.
func (s *servability) Owed(node string, invoked time.Duration) bool {
	waiting := Span{invoked, invoked + s.limit}
	return s.Servable(node, invoked) && !slices.ContainsFunc(s.severe, waiting.overlaps)
}

// Denied reports whether the faults can explain why none of some requests has succeeded: they have
// hit a request of the load that was not served, and the nodes had no fair chance at any of these.
// A chance is fair if the node was connected, without a severe loss or delay, throughout the
// request and for long enough to elect a leader.
func (m *Facts) Denied(ops []*history.Op) bool {
	s := m.Servability
	wasHit := func(o *history.Op) bool {
		return !o.Served() && !s.isUndisturbed(o.Node, Span{o.Invoked.Time, o.Returned.Time})
	}
	wastedChance := func(o *history.Op) bool { return !o.Served() && m.HadTime(o, s.election) }
	return slices.ContainsFunc(m.Ops, wasHit) && !slices.ContainsFunc(ops, wastedChance)
}

// HadTime reports whether a request's node was connected, without a severe fault, throughout the
// request and for a time before its end.
func (m *Facts) HadTime(o *history.Op, span time.Duration) bool {
	from := min(o.Invoked.Time, o.Returned.Time-span)
	return m.Servability.isUndisturbed(o.Node, Span{from, o.Returned.Time})
}

// isUndisturbed reports whether a node was connected throughout a time, without a severe fault.
func (s *servability) isUndisturbed(node string, during Span) bool {
	covers := func(sp Span) bool { return sp.From <= during.From && during.To < sp.To }
	return slices.ContainsFunc(s.spans[node], covers) &&
		!slices.ContainsFunc(s.severe, during.overlaps)
}

// connectedUntil returns when a node stops being connected and running. It returns from if that is
// already so at that time.
func (s *servability) connectedUntil(node string, from time.Duration) time.Duration {
	until := from
	for _, sp := range s.spans[node] {
		if sp.contains(from) {
			until = sp.To
		}
	}
	for _, spans := range [][]Span{s.down[node], s.paused[node]} {
		for _, sp := range spans {
			if from < sp.To {
				until = min(until, max(sp.From, from))
			}
		}
	}
	return until
}

// isInMinority reports whether other nodes were connected at a time, but this one was not.
func (s *servability) isInMinority(node string, at time.Duration) bool {
	isThen := func(sp Span) bool { return sp.contains(at) }
	return slices.ContainsFunc(s.majority, isThen) && !slices.ContainsFunc(s.spans[node], isThen)
}

// withMajority returns for how much of a time some node was connected.
func (s *servability) withMajority(during Span) time.Duration {
	return during.sharedWith(s.majority)
}

// heldDuring returns for how much of a time a sync was held before a power cut.
func (s *servability) heldDuring(during Span) time.Duration { return during.sharedWith(s.held) }

// losesMajorityForGood reports whether the rest of the load ends without a majority, and has had
// none for long enough to elect a leader.
func (s *servability) losesMajorityForGood(rest Span) bool {
	hasEnd := func(sp Span) bool { return sp.contains(rest.To) }
	return !slices.ContainsFunc(s.majority, hasEnd) && s.withMajority(rest) < s.election
}

// halted reports whether a node could not even reply with an error: it was paused at the client's
// deadline, or was killed while the request was pending.
func (s *servability) halted(node string, invoked time.Duration) bool {
	end := invoked + s.limit
	return slices.ContainsFunc(s.paused[node], func(sp Span) bool { return sp.From <= end && end < sp.To }) ||
		slices.ContainsFunc(s.down[node], func(sp Span) bool { return sp.From <= end && invoked < sp.To })
}

// muteLimits is the number of consecutive client timeouts after which a node that answers no
// servable request counts as unresponsive.
const muteLimits = 5

// FindMute returns a violation for a node that stopped answering although it could reach a
// majority. Maelstrom only records timeouts in that case, and accepts the test.
func (m *Facts) FindMute() *protocol.Violation {
	since := map[string]time.Duration{} // by node, the first unanswered request
	silent := map[string]bool{}
	for _, o := range history.ByReturn(m.Ops) {
		if o.Code != history.Timeout || !m.Servability.Owed(o.Node, o.Invoked.Time) {
			silent[o.Node] = false
			continue
		}
		if !silent[o.Node] {
			silent[o.Node], since[o.Node] = true, o.Invoked.Time
		}
		if mute := m.Ran(since[o.Node], o.Returned.Time); mute >= muteLimits*m.Patience {
			return &protocol.Violation{
				Node: o.Node, At: since[o.Node], Why: fmt.Sprintf("it answered nothing for %.1f s (from %.1f s on) while it could reach a majority", mute.Seconds(), since[o.Node].Seconds()),
				Asks: subject.AskAnswer,
			}
		}
	}
	return nil
}

// FindAbsence finds a period of muteLimits client timeouts in which no node served a request
// although one could have, and returns its start. It is meant for a running cluster, where the user
// may stop single nodes on purpose, so only the failure of all nodes is an error.
func (m *Facts) FindAbsence() (since time.Duration, found bool) {
	absent := false
	for _, o := range history.ByReturn(m.Ops) {
		could := func(node string) bool { return m.Servability.Owed(node, o.Invoked.Time) }
		switch {
		case o.Served() || !slices.ContainsFunc(m.Nodes, could):
			absent = false
		case !could(o.Node): // this node is cut off; others may still serve
		case !absent:
			absent, since = true, o.Invoked.Time
		case m.Ran(since, o.Returned.Time) >= muteLimits*m.Patience:
			return since, true
		}
	}
	return 0, false
}

// stretch is an interval in which neither the links nor the quorum requirement change.
type stretch struct {
	Span
	Grudge     network.Grudge
	Electorate members.Electorate
}

// StretchesOf splits a test into intervals with constant links and membership. The last one is
// unbounded.
func StretchesOf(phases []faults.Phase, e members.Eras) []stretch {
	var all []stretch
	i, j := 0, 0
	for at := time.Duration(0); ; {
		to := forever
		if i+1 < len(phases) {
			to = phases[i+1].At
		}
		if j+1 < len(e) {
			to = min(to, e[j+1].From)
		}
		if to > at {
			all = append(all, stretch{Span{at, to}, phases[i].Grudge, e[j].Electorate()})
		}
		if to == forever {
			return all
		}
		at = to
		if i+1 < len(phases) && phases[i+1].At == to {
			i++
		} else {
			j++
		}
	}
}

// spansOf returns, for each node, the intervals in which it could reach a quorum.
func spansOf(nodes []string, all []stretch) map[string][]Span {
	spans := map[string][]Span{}
	for _, s := range all {
		reach := members.Reach(s.Grudge, nodes, s.Electorate)
		for _, id := range nodes {
			if reach[id] {
				spans[id] = extend(spans[id], s.Span)
			}
		}
	}
	return spans
}
