package faults

import (
	"fmt"
	"time"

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

// describe returns the text of Phase.Event. The end of a planned fault heals nothing that another
// line still causes.
func (n *Nemesis) describe(e *episode, ends bool, hit []string, leader string) string {
	text := e.describe(ends, n.Nodes, hit, leader)
	switch {
	case e.line == 0: // not from a plan
		return text
	case e.isEmpty() && ends:
		return text
	case e.isEmpty():
		text = "cut no link, because one side has no node"
	}
	for _, other := range n.active {
		sharesNodes := overlap(hit, n.hit(other))
		if ends && other.Fault == e.Fault && (len(hit) == 0 || sharesNodes) {
			text = fmt.Sprintf("ended, but line %d continues", other.line)
		}
	}
	return fmt.Sprintf("line %d: %s", e.line, text)
}
