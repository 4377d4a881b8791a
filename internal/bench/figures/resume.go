package figures

import (
	"fmt"
	"slices"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

// Stops counts the tests whose load did not end with served writes, by the reason. Such a test does
// not show that the nodes withstand its faults.
type Stops struct {
	// Failing counts the tests whose last writes failed at a connected majority.
	Failing int `json:"failing,omitempty"`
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
		Untried: s.Untried + other.Untried,
	}
}

// notes returns a sentence for each reason.
func (s Stops) notes() (notes []string) {
	for _, reason := range []struct {
		tests int
		text  string
	}{
		{s.Failing, "writes stopped and did not resume."},
		{s.MajorityLost, "writes stopped, and the load ended without a majority."},
		{s.Untried, "a fault began after which no write reached a majority."},
	} {
		if reason.tests == 0 {
			continue
		}
		where := "In " + printable.Count(reason.tests, "test", "tests")
		if s.At > 0 {
			where = fmt.Sprintf("At %.1f s", s.At.Seconds())
		}
		notes = append(notes, where+", "+reason.text)
	}
	return notes
}

// findStop returns why the load did not end with served writes, or the zero Stops. A last write may
// fail by chance, so failures count only after the start of a fault, or if they go on for longer
// than an election may take.
func (m *Facts) findStop() Stops {
	s := m.Servability
	writes := m.writes()
	if len(writes) == 0 {
		return Stops{}
	}
	invoked, returned := time.Duration(-1), time.Duration(-1) // of the last served writes
	for _, o := range writes {
		if s.endsOutage(o) {
			invoked = o.Invoked.Time
			returned = max(returned, o.Returned.Time)
		}
	}
	// A write that ends just after the start of a fault may have been committed before it.
	fault := slices.IndexFunc(m.Phases, func(p faults.Phase) bool {
		return p.StartsFault() && p.At <= m.End && invoked < p.At && returned < p.At+m.settleTime()
	})
	failed := slices.DeleteFunc(writes, func(o *history.Op) bool {
		return o.Invoked.Time <= invoked || o.Returned.Time <= returned || !s.failedWithMajority(o)
	})
	if n := len(failed); n > 0 {
		first, last := failed[0].Invoked.Time, failed[n-1].Invoked.Time
		if fault >= 0 || last-first >= s.election {
			return Stops{Failing: 1, At: first}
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
