package figures

import (
	"slices"
	"time"

	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

// Outage is a period in which a connected majority served no write. It needs no known leader.
//
// Length counts the part of the period in which a write was waiting at a connected node. So it
// omits the time without a majority or without a request, pauses of the bench, and the time for
// which the bench held a sync before a power cut. A link with a severe fault counts as cut.
//
// An error counts as silence does: the write waits until its client would have timed out, or until
// the next write starts. If that write is served, the nodes may have recovered at once, so the wait
// ends with the error.
type Outage struct {
	From   time.Duration `json:"from_ns"`
	To     time.Duration `json:"to_ns"`
	Length time.Duration `json:"length_ns"`
}

// MS returns the length in milliseconds.
func (o Outage) MS() float64 { return ms(o.Length) }

// LongestOutage returns the longest outage of the load, or the zero Outage if no write was waiting
// at a connected node.
func (m *Facts) LongestOutage() Outage { return Longest(m.FindOutages(), Span{0, forever}) }

// Longest returns the longest of the outages that overlap a time, or the zero Outage.
func Longest(all []Outage, during Span) (longest Outage) {
	for _, o := range all {
		if o.Length > longest.Length && during.overlaps(Span{o.From, o.To}) {
			longest = o
		}
	}
	return longest
}

// FindOutages returns the outages of the load, however short, in chronological order.
func (m *Facts) FindOutages() (all []Outage) {
	waits, ends := m.findWaits()
	var counted time.Duration // the waits overlap, and the time before this is done
	isOpen := false           // no write was served since the last outage began
	for _, wait := range waits {
		counted = max(counted, wait.From)
		for counted < wait.To {
			if ends[0] <= counted {
				ends, isOpen = ends[1:], false
				continue
			}
			if !isOpen {
				all, isOpen = append(all, Outage{From: counted}), true
			}
			o := &all[len(all)-1]
			o.To = min(wait.To, ends[0])
			o.Length += max(m.Ran(counted, o.To)-m.Servability.heldDuring(Span{counted, o.To}), 0)
			counted = o.To
		}
	}
	return all
}

// findWaits returns when each write was waiting at a connected node, in the order of invocation,
// and the sorted times at which a write ended an outage. The last of those is forever.
func (m *Facts) findWaits() (waits []Span, ends []time.Duration) {
	s := m.Servability.healthy
	// A request that a node has lost says nothing once a later write is served.
	overtaken := forever
	var nextFailure time.Duration // the invocation of the next write if that fails, or 0
	for _, o := range slices.Backward(m.writes()) {
		if s.endsOutage(o) {
			ends = append(ends, o.Returned.Time)
			overtaken = min(overtaken, o.Returned.Time)
			nextFailure = 0
		}
		wait := Span{o.Invoked.Time, o.Returned.Time}
		until := s.connectedUntil(o.Node, wait.From)
		if until == wait.From {
			continue
		}
		if !o.Served() {
			wait.To = max(wait.To, min(wait.From+s.limit, nextFailure))
			nextFailure = wait.From
		}
		wait.To = min(wait.To, until, overtaken)
		waits = append(waits, wait)
	}
	slices.Reverse(waits)
	slices.Sort(ends)
	return waits, append(ends, forever)
}

// writes returns the writes of the load, except those that the bench itself has ended. A cas that
// does not match is served, but has changed nothing. So after a failure, it does not show that the
// nodes can write again, and is left out.
func (m *Facts) writes() (all []*history.Op) {
	s := m.Servability
	isFailing := false
	for _, o := range m.Ops {
		isMismatch := o.Served() && o.Outcome != history.OK
		if !o.IsWrite() || IsEndedByBench(o) || (isMismatch && isFailing) {
			continue
		}
		if s.endsOutage(o) || s.failedWithMajority(o) {
			isFailing = !o.Served()
		}
		all = append(all, o)
	}
	return all
}

// endsOutage reports whether a write was served, and not merely at a minority.
func (s *servability) endsOutage(o *history.Op) bool {
	if !o.Served() {
		return false
	}
	return !s.isInMinority(o.Node, o.Invoked.Time) || !s.isInMinority(o.Node, o.Returned.Time)
}

// failedWithMajority reports whether a request was not served, although its node was running and
// connected throughout.
func (s *servability) failedWithMajority(o *history.Op) bool {
	return !o.Served() && s.connectedUntil(o.Node, o.Invoked.Time) > o.Returned.Time
}

// FailedIn returns the writes that were waiting during an outage, and were not served.
func (m *Facts) FailedIn(outage Outage) []*history.Op {
	s := m.Servability.healthy
	return slices.DeleteFunc(m.writes(), func(o *history.Op) bool {
		isDuring := o.Invoked.Time <= outage.To && outage.From <= o.Returned.Time
		hasWaited := s.connectedUntil(o.Node, o.Invoked.Time) > o.Invoked.Time
		return o.Served() || !isDuring || !hasWaited
	})
}

// FaultBefore returns the last fault that started before an outage. The first write of the outage
// may have been in flight at that start.
func (m *Facts) FaultBefore(outage Outage) (_ faults.Phase, found bool) {
	for _, p := range slices.Backward(m.Phases) {
		if p.StartsFault() && p.At <= outage.From+m.settleTime() {
			return p, true
		}
	}
	return faults.Phase{}, false
}

// measureOutages sets the figures on stopped writes. All of them rest on the same served writes,
// and differ only in which part of the time between two of those they count.
func (m *Facts) measureOutages(f *Figures) {
	outages := m.FindOutages()
	_, ends := m.findWaits()
	f.LongestOutage = Longest(outages, Span{0, forever})
	f.Outages = m.measureFailovers(outages, ends[:len(ends)-1])
	var gap Span
	for _, end := range ends {
		gap = Span{gap.To, min(end, m.End)}
		f.LongestGapMS = max(f.LongestGapMS, ms(gap.To-gap.From))
		if !slices.ContainsFunc(m.Stood, gap.overlaps) { // a pause of the bench can explain it
			f.GapWithMajority = max(f.GapWithMajority, m.Servability.healthy.withMajority(gap))
		}
	}
}
