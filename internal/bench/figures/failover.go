package figures

import (
	"slices"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

const (
	// Within settleLatencies mean latencies plus settleBase after a fault, an operation that was
	// invoked before it may still have been committed by the old leader.
	settleLatencies = 4
	settleBase      = 20 * time.Millisecond
)

func (m *Facts) settleTime() time.Duration { return settleLatencies*m.Latency + settleBase }

// Outages counts the faults that took the leader from the majority, and has the [Outage] that each
// of them began. Only results.json has these times.
//
// On a busy machine a fault may start after the load has ended. It stops no write, and is left out.
type Outages struct {
	// Cuts counts the faults that started, LeaderKnown those with a known leader, and LeaderLost
	// those that separated that leader from the majority.
	Cuts        int `json:"cuts"`
	LeaderKnown int `json:"leader_known"`
	LeaderLost  int `json:"leader_lost"`
	// Unended counts outages that lasted to the end of the test.
	Unended int `json:"unended"`
	// Each lists the outages in milliseconds, in chronological order. An outage that did not end is
	// measured until the end of the test.
	Each      []float64 `json:"each_ms"`
	MedianMS  float64   `json:"median_ms"`
	LongestMS float64   `json:"longest_ms"`
	// NodesCutFromLeader counts, over all cuts, nodes that lost their two-way
	// link to the leader.
	NodesCutFromLeader int `json:"nodes_cut_from_leader"`
}

func (m *Facts) measureFailovers(outages []Outage, ends []time.Duration) Outages {
	var out Outages
	for i, p := range m.Phases {
		if !p.StartsFault() || p.At > m.End {
			continue
		}
		out.Cuts++
		if p.Leader == "" {
			continue
		}
		out.LeaderKnown++
		for _, id := range m.Nodes {
			if !p.Grudge.Linked(id, p.Leader) {
				out.NodesCutFromLeader++
			}
		}
		if !m.TakesLeader(p) {
			continue
		}
		out.LeaderLost++
		phase := Span{p.At, forever}
		if i+1 < len(m.Phases) {
			phase.To = m.Phases[i+1].At
		}
		out.Each = append(out.Each, Longest(outages, phase).MS())
		if len(ends) == 0 || slices.Max(ends) < p.At+m.settleTime() {
			out.Unended++
		}
	}
	all := newQuantiles(out.Each)
	out.MedianMS, out.LongestMS = all.P50, all.Max
	return out
}

// TakesLeader reports whether a fault starts an outage: it separates a known leader from the
// majority, and a majority remains that can elect another.
func (m *Facts) TakesLeader(p faults.Phase) bool {
	if m.Servability.losesMajorityForGood(Span{p.At, m.End}) {
		return false
	}
	isSame := func(q faults.Phase) bool { return q.Begun == p.Begun && q.At == p.At }
	if i := slices.IndexFunc(m.Phases, isSame); i > 0 && p.Begun != nil {
		before := m.Phases[i-1]
		if before.Leader == p.Leader && m.isolatesLeader(before) {
			return false // the previous fault has started this outage
		}
	}
	return m.isolatesLeader(p)
}

func (m *Facts) isolatesLeader(p faults.Phase) bool {
	now := m.Eras.At(p.At)
	if p.Kind == "" || p.Leader == "" || members.HasMajority(p.Grudge, p.Leader, now) {
		return false
	}
	side := members.Reach(p.Grudge, m.Nodes, now)
	return slices.ContainsFunc(m.Nodes, func(id string) bool { return side[id] })
}

// leadership lists the changes of leader in chronological order.
type leadership []leaderChange

type leaderChange struct {
	at     time.Duration
	leader string
}

// newLeadership derives the leader over time from samples in chronological order. The leader is the
// node whose latest reply claims leadership in the highest term.
func newLeadership(samples []members.Sample) leadership {
	var l leadership
	latest := map[string]members.Sample{}
	for _, s := range samples {
		latest[s.Node] = s
		if leader := members.LeaderOf(latest); len(l) == 0 || l[len(l)-1].leader != leader {
			l = append(l, leaderChange{s.At, leader})
		}
	}
	return l
}

// at returns the leader at time t, or "".
func (l leadership) at(t time.Duration) string {
	leader := ""
	for _, change := range l {
		if change.at > t {
			break
		}
		leader = change.leader
	}
	return leader
}

// during returns the leader if it was the same at the invocation of an operation and shortly after
// its completion, and otherwise "".
func (l leadership) during(o *history.Op) string {
	leader := l.at(o.Invoked.Time)
	if leader != l.at(o.Returned.Time+2*members.WatchPeriod) {
		return ""
	}
	return leader
}
