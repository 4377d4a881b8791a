package network

import (
	"math/rand/v2"
	"time"
)

// The usual severity of the link faults.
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

	// These fields select the same faults with another severity than the usual one. If a fault is
	// selected in both ways, the larger value holds.
	SlowBy                                  map[string]time.Duration
	LossShare, DuplicateShare, ReorderShare float64

	// Links has the faults of single links, by sender and receiver. Here too, the largest value
	// that applies to a message holds.
	Links map[[2]string]LinkFault
}

// LinkFault is what happens to the messages in one direction of a link. Its fields have the meaning
// of those of Weather.
type LinkFault struct {
	Loss, Slow bool
	LossShare  float64
	SlowBy     time.Duration
}

// IsSevere reports whether a loss or a delay exceeds the usual one on a network without latency.
// Correct nodes may then make no progress, although no link is cut.
func (w Weather) IsSevere() bool {
	for _, delay := range w.SlowBy {
		if delay > slowLatencies*leastUnit {
			return true
		}
	}
	for link := range w.Links {
		if isSevere(w.Link(link[0], link[1])) {
			return true
		}
	}
	return w.LossShare > lossShare
}

// isSevere reports whether a link is worse than under the usual faults, without being cut.
func isSevere(loss float64, late time.Duration) bool {
	return loss < 1 && (loss > lossShare || late > slowLatencies*leastUnit)
}

// Unusable returns the links between nodes that lose every message, and the others whose loss or
// delay is severe.
func (w Weather) Unusable(nodes []string) (cut, severe Grudge) {
	cut, severe = w.Grudge.Union(nil), Grudge{}
	if len(w.Links) == 0 && !w.IsSevere() {
		return cut, severe
	}
	for _, src := range nodes {
		for _, dest := range nodes {
			loss, late := w.Link(src, dest)
			if loss == 1 && src != dest {
				cut.Cut(src, dest)
			}
			if isSevere(loss, late) {
				severe.Cut(src, dest)
			}
		}
	}
	return cut, severe
}

// share returns the share of the messages that a fault affects.
func share(isUsual bool, usual, chosen float64) float64 {
	if isUsual {
		return max(usual, chosen)
	}
	return chosen
}

// Link returns the loss rate and the extra delay from src to dest. These are the only effects that
// the nodes of a running cluster can inject.
func (w Weather) Link(src, dest string) (loss float64, late time.Duration) {
	loss = w.loss(src, dest)
	if w.Grudge.Cuts(src, dest) {
		loss = 1
	}
	return loss, w.slowness(src, dest, leastUnit)
}

// fate draws the effect of faults on a message between nodes. It returns the extra delay of each
// copy to deliver, and nothing if the message is lost. It draws no random numbers on a healthy
// network.
func (w Weather) fate(r *rand.Rand, src, dest string, unit time.Duration) (late []time.Duration) {
	hits := func(share float64) bool { return share > 0 && r.Float64() < share }
	if hits(w.loss(src, dest)) {
		return nil
	}
	copies := 1
	if hits(share(w.Duplicate, duplicateShare, w.DuplicateShare)) {
		copies = 2
	}
	for range copies {
		extra := time.Duration(0)
		if hits(share(w.Reorder, reorderShare, w.ReorderShare)) {
			extra += time.Duration(r.Float64() * reorderLatencies * float64(unit))
		}
		late = append(late, extra+w.slowness(src, dest, unit))
	}
	return late
}

// loss returns the share of the messages from src to dest that get lost.
func (w Weather) loss(src, dest string) float64 {
	link := w.Links[[2]string{src, dest}]
	return share(w.Loss || link.Loss, lossShare, max(w.LossShare, link.LossShare))
}

// slowness returns the extra delay of a message if its source, its destination or its link is slow.
func (w Weather) slowness(src, dest string, unit time.Duration) time.Duration {
	link := w.Links[[2]string{src, dest}]
	chosen := max(w.SlowBy[src], w.SlowBy[dest], link.SlowBy)
	if w.Slow[src] || w.Slow[dest] || link.Slow {
		return max(slowLatencies*unit, chosen)
	}
	return chosen
}
