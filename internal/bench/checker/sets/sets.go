// Package sets checks grow-only sets: every node must eventually return every element that was
// acknowledged, or that any read has returned.
package sets

import (
	"fmt"
	"math"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// Add is an operation that adds an element.
type Add struct {
	*history.Op
	Element int
}

// Read is an operation that returned a node's elements.
type Read struct {
	*history.Op
	history.Set
}

// Names of anomalies.
const (
	Lost      = "lost-element"      // acknowledged or read, but a node lacks it at the end
	Duplicate = "duplicate-element" // twice in one read
	Phantom   = "phantom-element"   // read before any add of it, or after a failed add
	Forgotten = "forgotten-element" // a node returned it, then stopped returning it
)

// Check returns the official and the strict result for a set that every node replicates. h supplies
// the nodes and the faults. noun is the workload's word for an element.
func Check(h *history.History, noun string, adds []Add, reads []Read) checker.Result {
	slices.SortFunc(adds, func(a, b Add) int { return a.Invoked.Index - b.Invoked.Index })
	slices.SortFunc(reads, byInvocation)
	answered := slices.DeleteFunc(slices.Clone(reads),
		func(r Read) bool { return r.Outcome != history.OK })
	official, figures := pool(noun, adds, answered)
	sizeLoss(&official, noun, adds, official.Lists["lost"], "the last read")
	figures = append(figures, density(h, answered)...)
	s := strict{History: h, noun: noun, adds: adds, reads: answered, all: reads}
	r := checker.Result{Official: official, Strict: s.judge(), Figures: figures, Chart: s.chart()}
	if lost, seen := r.Strict.Counts[Lost], official.Counts[Lost]; lost != seen {
		known := "Acknowledged"
		if len(s.onlyRead) > 0 {
			known = "Acknowledged or read"
		}
		r.Summary = fmt.Sprintf("%s, but missing at one or more nodes at the end: %d. "+
			"Maelstrom's %s, which considers only the last read of the whole cluster: "+
			"%d", known, lost, LostCount, seen)
	}
	return r
}

// onlyReadMeaning is the meaning of Lost for an element that was not acknowledged.
const onlyReadMeaning = "At the end, a node lacks what a read has returned."

// firstAcknowledged returns, by element, the add that was acknowledged first.
func firstAcknowledged(adds []Add) map[int]Add {
	first := map[int]Add{}
	for _, a := range slices.Backward(history.ByReturn(adds)) {
		if a.Outcome == history.OK {
			first[a.Element] = a
		}
	}
	return first
}

// sizeLoss gives the lost elements that were acknowledged their number as a meaning. where names
// the read that lacks them.
func sizeLoss(r *checker.Reading, noun string, adds []Add, elements []int, where string) {
	if len(elements) == 0 {
		return
	}
	first := firstAcknowledged(adds)
	var lost []*history.Op
	for _, element := range elements {
		if add, isAcknowledged := first[element]; isAcknowledged {
			lost = append(lost, add.Op)
		}
	}
	r.SizeLoss(checker.Loss{Lost: lost, Of: len(first), Noun: noun, From: where}, Lost)
}

// ReadDensity is the name of a figure: the rate of reads per node, which limits the resolution of
// stable latencies.
const ReadDensity = "reads of a node per second"

func density(h *history.History, reads []Read) []checker.Figure {
	reads = slices.DeleteFunc(slices.Clone(reads),
		func(r Read) bool { return r.Phase == history.Final })
	if len(reads) < 2 || len(h.Nodes) == 0 {
		return nil
	}
	span := reads[len(reads)-1].Invoked.Time - reads[0].Invoked.Time
	perSecond := float64(len(reads)) / float64(len(h.Nodes)) / max(span.Seconds(), 1)
	return []checker.Figure{{Name: ReadDensity, Value: math.Round(perSecond*10) / 10}}
}
