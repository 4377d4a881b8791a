package figures

import (
	"slices"
	"time"

	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

// Stops counts the tests whose load did not end with served writes, by the reason. Such a test does
// not show that the nodes withstand its faults.
type Stops struct {
	// Failing counts the tests that ended with an outage longer than any election, and TooEarly
	// those that ended with a shorter one.
	Failing  int `json:"failing,omitempty"`
	TooEarly int `json:"too_early,omitempty"`
	// MajorityLost counts those that ended without a majority.
	MajorityLost int `json:"majority_lost,omitempty"`
	// Untried counts those in which no write reached a majority after the last fault had started.
	Untried int `json:"untried,omitempty"`
	// At is when the writes stopped. It is 0 in a sum.
	At time.Duration `json:"at_ns,omitempty"`
}

func (s Stops) plus(other Stops) Stops {
	return Stops{
		Failing: s.Failing + other.Failing, MajorityLost: s.MajorityLost + other.MajorityLost,
		Untried: s.Untried + other.Untried, TooEarly: s.TooEarly + other.TooEarly,
	}
}

// slowElection is how long nodes may take to elect a leader, whatever the bench assumes about their
// election timeout.
const slowElection = 5 * time.Second

// findStop returns why the load did not end with served writes, or the zero Stops. The last writes
// may fail by chance, as at followers that refuse them. So a short outage counts only after the
// start of a fault, or if the nodes have never recovered from one as long.
func (m *Facts) findStop() Stops {
	s := m.Servability
	writes := m.writes()
	if len(writes) == 0 {
		return Stops{}
	}
	invoked, returned := s.lastServed(writes)
	// A write that ends just after the start of a fault may have been committed before it.
	fault := slices.IndexFunc(m.Phases, func(p faults.Phase) bool {
		return p.StartsFault() && p.At <= m.End && invoked < p.At && returned < p.At+m.settleTime()
	})
	failed := slices.DeleteFunc(writes, func(o *history.Op) bool {
		return o.Invoked.Time <= invoked || o.Returned.Time <= returned || !s.failedWithMajority(o)
	})
	if len(failed) > 0 {
		isLong, isUnusual := m.rateLastOutage(returned)
		if isLong {
			return Stops{Failing: 1, At: failed[0].Invoked.Time}
		}
		if isUnusual || fault >= 0 {
			return Stops{TooEarly: 1, At: failed[0].Invoked.Time}
		}
	}
	if fault < 0 {
		return Stops{}
	}
	at := m.Phases[fault].At
	if m.End-at < s.election {
		return Stops{} // the load was ending, and no write has waited
	}
	if s.losesMajorityForGood(Span{at, m.End}) {
		return Stops{MajorityLost: 1, At: at}
	}
	return Stops{Untried: 1, At: at}
}

// rateLastOutage reports whether the outage after the last served write is longer than any
// election, and whether it is longer than a usual one and than all earlier outages.
func (m *Facts) rateLastOutage(served time.Duration) (isLong, isUnusual bool) {
	outages, election := m.FindOutages(), m.Servability.election
	last := Longest(outages, Span{max(served, 0) + 1, forever}).Length
	earlier := Longest(outages, Span{0, served - 1}).Length
	return last >= max(election, slowElection), last >= max(election, earlier)
}

// lastServed returns the latest invocation and reply of the writes that end an outage, or -1.
func (s *servability) lastServed(writes []*history.Op) (invoked, returned time.Duration) {
	invoked, returned = -1, -1
	for _, o := range writes {
		if s.endsOutage(o) {
			invoked = o.Invoked.Time
			returned = max(returned, o.Returned.Time)
		}
	}
	return invoked, returned
}
