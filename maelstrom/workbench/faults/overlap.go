package faults

import (
	"time"

	"maelraft/maelstrom/workbench/members"
	"maelraft/maelstrom/workbench/network"
)

// weather returns the combined effect of the active faults. Of several shares or delays, the
// largest holds.
func (n *Nemesis) weather() network.Weather {
	w := network.Weather{
		Grudge: network.Grudge{}, Down: set(n.down()), Paused: set(n.paused),
		Slow: map[string]bool{}, SlowBy: map[string]time.Duration{},
	}
	for _, e := range n.active {
		w.Grudge = w.Grudge.Union(e.Grudge)
		usual := e.share == 0 && e.delay == 0
		if e.Loss {
			w.Loss, w.LossShare = w.Loss || usual, max(w.LossShare, e.share)
		}
		if e.Duplicate {
			w.Duplicate, w.DuplicateShare = w.Duplicate || usual, max(w.DuplicateShare, e.share)
		}
		if e.Reorder {
			w.Reorder, w.ReorderShare = w.Reorder || usual, max(w.ReorderShare, e.share)
		}
		for _, id := range e.Slow {
			w.Slow[id], w.SlowBy[id] = w.Slow[id] || usual, max(w.SlowBy[id], e.delay)
		}
	}
	return w
}

// changedBy returns those of a fault's nodes that no other active fault of its name hits. Only they
// stop at its start, and run again at its end.
func (n *Nemesis) changedBy(e *episode, hit []string) []string {
	for _, other := range n.active {
		if other != e && other.Fault == e.Fault && other.recorded && other.delay >= e.delay {
			hit = members.Without(hit, n.hit(other))
		}
	}
	return hit
}
