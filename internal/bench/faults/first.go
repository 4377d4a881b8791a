package faults

import (
	"slices"
	"time"
)

// This file moves the first fault of each kind to a time at which it can take effect.

// maxMargin is enough for a first election, and for the writes that a fault may then lose.
const maxMargin = 2 * time.Second

// Margin returns how far from the start and the end of a load the first faults should stay.
func Margin(limit time.Duration) time.Duration { return min(limit/4, maxMargin) }

// Window is the period in which the first fault of each kind starts. The zero value moves no fault.
type Window struct {
	Earliest, Latest time.Duration
	// PacesCuts makes power cuts follow the served requests instead of an interval.
	PacesCuts bool
}

func (w Window) paces(fault string) bool { return w.PacesCuts && fault == PowerCut }

// pacedStart returns the time from which paced cuts may come. They start at once, unless a fault
// that they can prevent must come first.
func (w Window) pacedStart(named []string) time.Duration {
	for _, other := range named {
		if slices.Contains(preventedBy[other], PowerCut) {
			return w.Earliest
		}
	}
	return 0
}

// preventedBy lists the faults that can keep another from happening, if they start first and last
// until the end. A killed node cannot be paused, stopped nodes have no leader, and a change of
// members needs a node that reaches a majority.
var preventedBy = map[string][]string{
	Pause:     {Kill, PowerCut},
	LeaderCut: {Kill, PowerCut, Pause},
	Members:   {Kill, PowerCut, Pause, Partition, OneWay, Bridge, LeaderCut},
}

// Start returns when a fault first starts in a test with all the named ones. That is the time that
// the seed draws, unless it lies outside the window or does not precede one that can prevent it.
func (w Window) Start(
	fault string, named []string, interval time.Duration, seed uint64,
) time.Duration {
	if w.paces(fault) {
		return w.pacedStart(named)
	}
	d := newSchedule(fault, nil, interval, seed)
	at := d.first()
	keepsStart := d.fault.startsAtOnce && !slices.Contains(named, Members)
	if w == (Window{}) || keepsStart {
		return at
	}
	at = min(max(at, w.Earliest), w.Latest)
	lead := w.Earliest / 4 // at most three faults precede one another
	for _, other := range preventedBy[fault] {
		if slices.Contains(named, other) {
			at = min(at, w.Start(other, named, interval, seed)-lead)
		}
	}
	return at
}
