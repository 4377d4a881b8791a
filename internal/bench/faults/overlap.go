package faults

import (
	"fmt"
	"time"

	"maelraft/internal/bench/cluster/network"
)

// weather returns the combined effect of the active faults. Of several shares or delays, the
// largest holds.
func (n *Nemesis) weather() network.Weather {
	w := network.Weather{
		Grudge: network.Grudge{}, Down: set(n.down()), Paused: set(n.paused),
		Slow: map[string]bool{}, SlowBy: map[string]time.Duration{},
		Links: map[[2]string]network.LinkFault{},
	}
	for _, e := range n.active {
		w.Grudge = w.Grudge.Union(e.Grudge)
		usual := e.share() == 0 && e.line.Delay == 0
		if e.Loss {
			w.Loss, w.LossShare = w.Loss || usual, max(w.LossShare, e.share())
		}
		if e.Duplicate {
			w.Duplicate, w.DuplicateShare = w.Duplicate || usual, max(w.DuplicateShare, e.share())
		}
		if e.Reorder {
			w.Reorder, w.ReorderShare = w.Reorder || usual, max(w.ReorderShare, e.share())
		}
		for _, id := range e.Slow {
			w.Slow[id], w.SlowBy[id] = w.Slow[id] || usual, max(w.SlowBy[id], e.line.Delay)
		}
		for src, dest := range e.Links.All() {
			link := [2]string{src, dest}
			w.Links[link] = e.addTo(w.Links[link])
		}
	}
	return w
}

// addTo returns the combined effect of the episode and other faults on one of its Links.
func (e *episode) addTo(f network.LinkFault) network.LinkFault {
	f.Loss = f.Loss || e.Fault == Loss && e.share() == 0
	f.Slow = f.Slow || e.Fault == Slow && e.line.Delay == 0
	f.LossShare = max(f.LossShare, e.share())
	f.SlowBy = max(f.SlowBy, e.line.Delay)
	return f
}

// Include adds to the phase the links that some network faults make unusable.
func (p *Phase) Include(w network.Weather, nodes []string) {
	cut, severe := w.Unusable(nodes)
	p.Grudge = p.Grudge.Union(cut)
	p.Severe = p.Severe || w.IsSevere()
	p.SevereLinks = p.SevereLinks.Union(severe)
}

// namedLinks returns Phase.Links.
func (n *Nemesis) namedLinks() (links network.Grudge) {
	for _, e := range n.active {
		if len(e.Links) > 0 {
			links = links.Union(e.Links)
		}
	}
	return links
}

// sharesLink reports whether another fault of the same name affects one of the episode's Links.
func (e *episode) sharesLink(other *episode) bool {
	for src, dest := range e.Links.All() {
		if other.Loss || other.Links.Cuts(src, dest) || overlap(other.Slow, []string{src, dest}) {
			return true
		}
	}
	return false
}

// isContinuedBy reports whether another fault still causes some of the effects of one that has hit
// some nodes.
func (n *Nemesis) isContinuedBy(e, other *episode, hit []string) bool {
	switch {
	case other.Fault != e.Fault:
		return false
	case len(e.Links)+len(other.Links) > 0:
		return e.sharesLink(other) || other.sharesLink(e)
	}
	return len(hit) == 0 || overlap(hit, n.hit(other))
}

// describe returns the text of Phase.Event. The end of a planned fault heals nothing that another
// line still causes.
func (n *Nemesis) describe(e *episode, ends bool, hit []string, leader string) string {
	text := e.describe(ends, n.Nodes, hit, leader)
	if ends && overlap(e.Killed, n.down()) {
		text = e.describeRestart(n.down())
	}
	switch {
	case !e.isPlanned():
		return text
	case text == "" && ends:
		return text
	case e.isEmpty() && e.Links != nil:
		text = "affects no link, because one side has no node"
	case e.isEmpty():
		text = "cut no link, because one side has no node"
	}
	for _, other := range n.active {
		if ends && n.isContinuedBy(e, other, hit) {
			text = fmt.Sprintf("ended, but line %d continues", other.line.Number)
		}
	}
	return fmt.Sprintf("line %d: %s", e.line.Number, text)
}
