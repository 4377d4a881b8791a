package network

import (
	"math/rand/v2"
	"time"
)

// Severity of the link faults.
const (
	// lossShare is the share of messages that get lost.
	lossShare = 0.2
	// duplicateShare is the share of messages that arrive twice.
	duplicateShare = 0.2
	// reorderShare is the share of messages that get an extra delay of up to reorderLatencies mean
	// latencies, so that later messages overtake them.
	reorderShare     = 0.3
	reorderLatencies = 4
	// slowLatencies is the extra delay of messages to and from a slow node, in mean latencies.
	slowLatencies = 5
	// leastUnit replaces a smaller mean latency in these delays.
	leastUnit = 5 * time.Millisecond
)

// Weather is the set of active network faults. The zero value is a healthy network. A Weather must
// not be modified once it is active.
type Weather struct {
	Grudge                   Grudge
	Down                     map[string]bool // nodes that are not running; see Config.Redeliver
	Slow                     map[string]bool
	Paused                   map[string]bool // nodes that are paused and do not read
	Loss, Duplicate, Reorder bool
}

// Link returns the loss rate and the extra delay from src to dest. These are the only effects that
// the nodes of a running cluster can inject.
func (w Weather) Link(src, dest string) (loss float64, late time.Duration) {
	switch {
	case w.Grudge.Cuts(src, dest):
		loss = 1
	case w.Loss:
		loss = lossShare
	}
	return loss, w.slowness(src, dest, leastUnit)
}

// fate draws the effect of faults on a message between nodes. It returns the extra delay of each
// copy to deliver, and nothing if the message is lost. It draws no random numbers on a healthy
// network.
func (w Weather) fate(r *rand.Rand, src, dest string, unit time.Duration) (late []time.Duration) {
	if w.Loss && r.Float64() < lossShare {
		return nil
	}
	copies := 1
	if w.Duplicate && r.Float64() < duplicateShare {
		copies = 2
	}
	for range copies {
		extra := time.Duration(0)
		if w.Reorder && r.Float64() < reorderShare {
			extra += time.Duration(r.Float64() * reorderLatencies * float64(unit))
		}
		late = append(late, extra+w.slowness(src, dest, unit))
	}
	return late
}

// slowness returns the extra delay of a message if its source or destination is slow.
func (w Weather) slowness(src, dest string, unit time.Duration) time.Duration {
	if w.Slow[src] || w.Slow[dest] {
		return slowLatencies * unit
	}
	return 0
}
