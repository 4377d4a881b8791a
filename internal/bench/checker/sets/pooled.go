package sets

import (
	"math"
	"slices"
	"sort"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/wording"
)

// Names of figures, as in Maelstrom. The stable latency of an element is the time from when it was
// first known to exist until the last read that lacked it. Its resolution is therefore limited by
// the rate of reads.
const (
	Attempts      = "attempt-count"
	StableCount   = "stable-count"
	LostCount     = "lost-count"
	NeverRead     = "never-read-count"
	StaleCount    = "stale-count"
	MedianLatency = "stable-latency 0.5"
	MaxLatency    = "stable-latency 1"
)

// pooled is the state of the official check. Maelstrom pools the reads of all nodes and compares,
// for each element, the last read that has it with the last read that lacks it. A node that never
// receives an element is therefore caught only if its read is the very last. Duplicates and phantom
// elements are not detected.
type pooled struct {
	reads []Read // the successful reads, in order of invocation
	// elements is sorted, and the slices after it are parallel to it.
	elements []int
	added    []*history.Op    // its first add
	known    []history.Moment // the first event that proves that it exists
	isAcked  []bool           // an add of it has succeeded
	present  []int            // index of the last read that has it, or -1
	absent   []int            // index of the last read that lacks it, or -1
	// oldest[i] is the index of the earliest invocation in added[i:].
	oldest []int
}

// pool returns Maelstrom's verdict and figures.
func pool(noun string, adds []Add, reads []Read) (checker.Reading, []checker.Figure) {
	p := newPooled(adds)
	p.reads = reads
	p.findKnown()
	p.findLast()
	return p.judge(noun)
}

func newPooled(adds []Add) *pooled {
	p := &pooled{}
	adds = slices.Clone(adds)
	slices.SortStableFunc(adds, func(a, b Add) int { return a.Element - b.Element })
	for i, a := range adds {
		if i > 0 && a.Element == adds[i-1].Element {
			last := len(p.isAcked) - 1
			p.isAcked[last] = p.isAcked[last] || a.Outcome == history.OK
			continue // added again, which changes nothing for the verdict
		}
		p.elements = append(p.elements, a.Element)
		p.added = append(p.added, a.Op)
		p.oldest = append(p.oldest, a.Invoked.Index)
		known := history.Moment{Index: math.MaxInt}
		if a.Outcome == history.OK {
			known = a.Returned
		}
		p.known = append(p.known, known)
		p.isAcked = append(p.isAcked, a.Outcome == history.OK)
	}
	p.present = slices.Repeat([]int{-1}, len(p.elements))
	p.absent = slices.Clone(p.present)
	for i := len(p.oldest) - 2; i >= 0; i-- {
		p.oldest[i] = min(p.oldest[i], p.oldest[i+1])
	}
	return p
}

// findKnown finds the first read that has each element.
func (p *pooled) findKnown() {
	open := newUnvisited(len(p.elements))
	for _, r := range history.ByReturn(p.reads) {
		p.parts(r, func(from, to int, has bool) {
			if has {
				open.visit(from, to, func(i int) bool {
					isAdded := p.added[i].Invoked.Index < r.Returned.Index
					if isAdded && r.Returned.Index < p.known[i].Index {
						p.known[i] = r.Returned
					}
					return isAdded
				})
			}
		})
	}
}

// findLast finds the last read that has each element, and the last that lacks it.
func (p *pooled) findLast() {
	present, absent := newUnvisited(len(p.elements)), newUnvisited(len(p.elements))
	for place, r := range slices.Backward(p.reads) {
		p.parts(r, func(from, to int, has bool) {
			open, last := absent, p.absent
			if has {
				open, last = present, p.present
			}
			open.visit(from, to, func(i int) bool {
				if p.added[i].Invoked.Index > r.Returned.Index {
					return false
				}
				last[i] = place
				return true
			})
		})
	}
}

// parts calls do for each range of element indexes that a read has or lacks. A read proves nothing
// about elements whose add was invoked after it returned. parts skips most of those, and do must
// skip the rest.
func (p *pooled) parts(r Read, do func(from, to int, has bool)) {
	end, next := sort.SearchInts(p.oldest, r.Returned.Index), 0
	for _, part := range r.Elements {
		from := min(sort.SearchInts(p.elements, part.From), end)
		to := min(sort.SearchInts(p.elements, part.To+1), end)
		do(next, from, false)
		do(from, to, true)
		next = to
	}
	do(next, end, false)
}

// unvisited is a set of indexes, stored as a union-find structure that skips visited ones. This
// keeps the cost of tens of thousands of long reads low.
type unvisited []int

func newUnvisited(n int) unvisited {
	u := make(unvisited, n+1)
	for i := range u {
		u[i] = i
	}
	return u
}

// visit calls do for each unvisited index in [from, to), and marks the index as visited if do
// returns true.
func (u unvisited) visit(from, to int, do func(i int) bool) {
	for i := u.next(from); i < to; i = u.next(i + 1) {
		if do(i) {
			u[i] = i + 1
		}
	}
}

func (u unvisited) next(i int) int {
	for u[i] != i {
		u[i] = u[u[i]]
		i = u[i]
	}
	return i
}

// judge classifies each element as stable, lost or never read.
func (p *pooled) judge(noun string) (found checker.Reading, figures []checker.Figure) {
	found.Verdict = checker.Unknown
	var latencies, lostLatencies []int
	lost, stale := 0, 0
	for i, element := range p.elements {
		switch present, absent := p.present[i], p.absent[i]; {
		case present > absent: // stable
			latency := p.latency(i, absent)
			latencies = append(latencies, latency)
			if latency > 0 {
				stale++
				found.List("stale", element)
				found.List("stale-latencies", latency)
			}
		case absent >= 0 && p.known[i].Index < p.reads[absent].Invoked.Index:
			lost++
			found.List("lost", element)
			lostLatencies = append(lostLatencies, p.latency(i, present))
			found.Report(Lost, []*history.Op{p.reads[absent].Op},
				"%s %d was known to exist at %v, but the last read lacks it",
				noun, element, ms(p.known[i]))
			if lost <= checker.MaxExamples {
				p.complete(&found.Anomalies[lost-1], i)
			}
		default:
			found.List("never-read", element)
		}
	}
	if found.Verdict != checker.Invalid && len(latencies) > 0 {
		found.Verdict = checker.Valid
	}
	count := func(name string, n int) {
		figures = append(figures, checker.Figure{Name: name, Value: float64(n)})
	}
	count(Attempts, len(p.elements))
	count(StableCount, len(latencies))
	count(LostCount, lost)
	count(NeverRead, len(p.elements)-len(latencies)-lost)
	count(StaleCount, stale)
	return found, slices.Concat(figures,
		quantiles("stable-latency", latencies), quantiles("lost-latency", lostLatencies))
}

// complete cites the add of the lost element i, and the read that first returned it if that is how
// it became known.
func (p *pooled) complete(a *checker.Anomaly, i int) {
	a.Blamed = a.Ops
	a.Cite(p.added[i])
	isFirst := func(r Read) bool { return r.Returned == p.known[i] }
	if at := slices.IndexFunc(p.reads, isFirst); at >= 0 {
		a.Cite(p.reads[at].Op)
		a.Blamed = []*history.Op{p.reads[at].Op, a.Ops[0]}
	}
	if !p.isAcked[i] {
		a.Meaning = onlyReadMeaning
	}
}

// latency returns the whole milliseconds from when element i was known until a read, or 0 if there
// is no such read. The last read that lacks a stable element gives its stable latency, and the last
// that has a lost one gives its lost latency.
func (p *pooled) latency(i, read int) int {
	if read < 0 {
		return 0
	}
	late := p.reads[read].Invoked.Time + 1 - p.known[i].Time
	return int(max(late, 0) / time.Millisecond)
}

func quantiles(name string, latencies []int) (figures []checker.Figure) {
	slices.Sort(latencies)
	for _, q := range []float64{0, 0.5, 0.95, 0.99, 1} {
		if n := len(latencies); n > 0 {
			value := latencies[min(n-1, int(float64(n)*q))]
			figures = append(figures, checker.Figure{
				Name: wording.QuantileName(name, q), Value: float64(value), Unit: "ms",
			})
		}
	}
	return figures
}

func ms(at history.Moment) time.Duration { return at.Time.Round(time.Millisecond) }
