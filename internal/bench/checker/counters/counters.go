// Package counters checks a replicated counter: its final value must be the sum of all adds.
package counters

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
)

// Add is an operation that adds a positive or negative delta to the counter.
type Add struct {
	*history.Op
	Delta int
}

// Read is an operation that returned the counter's value.
type Read struct {
	*history.Op
	Value int
}

// Names of anomalies.
const (
	Lost       = "lost-increment" // a grow-only counter ends too low
	Twice      = "counted-twice"  // a grow-only counter ends too high
	WrongSum   = "wrong-sum"      // the final value is not a possible sum of the adds
	OutOfReach = "out-of-reach"   // a read is outside the range of the adds invoked so far
	Fell       = "counter-fell"   // a grow-only counter decreased at one node
	Disagree   = "nodes-disagree" // nodes end with different values
)

// Names of figures: the lowest and the highest final value that Maelstrom accepts.
const (
	LowestSum  = "lowest acceptable sum"
	HighestSum = "highest acceptable sum"
)

// Check returns the official and the strict result for a counter that every node replicates. h
// supplies the nodes and the times at which they were killed.
func Check(h *history.History, adds []Add, reads []Read) checker.Result {
	slices.SortFunc(adds, func(a, b Add) int { return a.Invoked.Index - b.Invoked.Index })
	slices.SortFunc(reads, func(a, b Read) int { return a.Invoked.Index - b.Invoked.Index })
	possible := sumsOf(adds, func(a Add) bool { return a.Outcome != history.OK })
	r := checker.Result{
		Official: official(reads, possible),
		Figures: []checker.Figure{
			{Name: LowestSum, Value: float64(possible.least)},
			{Name: HighestSum, Value: float64(possible.most)},
		},
	}
	s := strict{History: h, adds: adds, reads: reads}
	r.Strict, r.Chart = s.judge(), s.chart()
	for _, last := range s.last {
		r.Figures = append(r.Figures, checker.Figure{
			Name: "final value at " + last.Node, Value: float64(last.Value),
		})
	}
	return r
}

// official checks as Maelstrom does: it considers only final reads, and treats a failed add as one
// that may have taken effect.
func official(reads []Read, possible sums) checker.Reading {
	found := checker.Reading{Verdict: checker.Valid}
	found.List("acceptable", possible.bounds()...)
	for _, r := range reads {
		if r.Phase == history.Final && r.Outcome == history.OK && !possible.has(r.Value) {
			found.Report(WrongSum, []*history.Op{r.Op}, "%s ends with %d instead of %d",
				r.Node, r.Value, possible.nearest(r.Value))
		}
	}
	return found
}

// strict is the state of the strict check, which considers every read of every node.
type strict struct {
	*history.History
	found      checker.Reading
	adds       []Add  // in order of invocation
	reads      []Read // likewise
	last       []Read // the last final read of each node
	finals     []Read // those, and then other successful ones, up to maxCompared
	decrements bool   // some delta is negative
}

func (s *strict) judge() checker.Reading {
	s.found.Verdict = checker.Unknown
	s.adds = slices.DeleteFunc(slices.Clone(s.adds),
		func(a Add) bool { return a.Outcome == history.Fail })
	if mayOverflow(s.adds) {
		s.found.GiveUp("the sums of the deltas do not fit in %d bits", strconv.IntSize)
		return s.found
	}
	s.decrements = slices.ContainsFunc(s.adds, isDecrement)
	s.checkEnd()
	s.reads = slices.DeleteFunc(slices.Clone(s.reads),
		func(r Read) bool { return r.Outcome != history.OK })
	s.checkBounds()
	s.checkGrowth()
	if s.found.Verdict == checker.Valid { // otherwise the earlier reads may be what is wrong
		s.checkKept()
	}
	s.found.Lead(Lost)
	return s.found
}

// maxCompared limits the final reads that are compared in pairs. The last of each node always is.
const maxCompared = 1000

func isDecrement(a Add) bool { return a.Delta < 0 }

// checkEnd requires that every final read returns a possible sum, and that the final reads agree.
// Maelstrom makes a final read for each client, so a node may have several.
func (s *strict) checkEnd() {
	possible := sumsOf(s.adds, func(a Add) bool { return a.Outcome == history.Info })
	lastOf := map[string]Read{}
	for _, index := range s.found.LastAnswers(s.History, history.Ops(s.reads)) {
		r := s.reads[index]
		s.last, lastOf[r.Node] = append(s.last, r), r
		s.checkSum(r, possible)
	}
	s.finals = slices.Clone(s.last)
	for _, r := range s.reads {
		last, isKnown := lastOf[r.Node]
		if r.Phase != history.Final || r.Outcome != history.OK || r == last {
			continue
		}
		if len(s.finals) < maxCompared {
			s.finals = append(s.finals, r)
		}
		if !isKnown || r.Value != last.Value { // a node's wrong sum is reported once
			s.checkSum(r, possible)
		}
	}
	s.sizeLoss(possible.least)
	if reads, blamed := s.disagreeing(possible); differ(reads) {
		a := checker.Anomaly{Name: Disagree, Ops: history.Ops(reads), Blamed: blamed}
		for _, r := range reads {
			a.Story = append(a.Story, evidence.Of(r.Op, "%s ends with %d", r.Node, r.Value))
		}
		s.found.Add(a)
	}
	if s.found.Verdict == checker.Unknown && len(s.adds) > 0 {
		s.found.Verdict = checker.Valid
		if len(s.last) == 0 {
			s.found.GiveUp("the history has no final read, so it cannot show whether every node " +
				"ends with the sum; let the test run to its end")
		}
	}
}

// sizeLoss says in the meaning of Lost how much of the acknowledged sum is missing. A counter does
// not show which adds those are.
func (s *strict) sizeLoss(acknowledged int) {
	for i, a := range s.found.Anomalies {
		if a.Name != Lost {
			continue
		}
		if lowest := slices.MinFunc(s.finals, byValue).Value; 0 <= lowest && lowest < acknowledged {
			s.found.Anomalies[i].Meaning = fmt.Sprintf("The lowest final value lacks %d of %d, "+
				"the sum of the acknowledged adds.", acknowledged-lowest, acknowledged)
		}
	}
}

func byValue(a, b Read) int { return cmp.Compare(a.Value, b.Value) }

// disagreeing returns the final reads to report if they differ. It blames those with impossible
// values, or else a pair. It returns nil if adds of unknown outcome that took effect between the
// reads can explain all differences.
func (s *strict) disagreeing(possible sums) (reads []Read, blamed []*history.Op) {
	isPossible := func(r Read) bool { return possible.has(r.Value) }
	if wrong := slices.DeleteFunc(slices.Clone(s.last), isPossible); len(wrong) > 0 {
		return s.last, history.Ops(wrong)
	}
	if !differ(s.finals) {
		return nil, nil
	}
	changes := sumsOf(
		slices.DeleteFunc(slices.Clone(s.adds), func(a Add) bool { return a.Outcome == history.OK }),
		func(Add) bool { return true })
	finals := slices.DeleteFunc(slices.Clone(s.finals), func(r Read) bool { return !isPossible(r) })
	for _, later := range finals {
		for _, r := range finals {
			if later.Value == r.Value || !checker.MustAgree(later.Op, r.Op) {
				continue
			}
			if !checker.MustAgree(r.Op, later.Op) && changes.has(later.Value-r.Value) {
				continue
			}
			pair := []Read{r, later}
			if slices.Contains(s.last, r) && slices.Contains(s.last, later) {
				return s.last, history.Ops(pair)
			}
			return pair, history.Ops(pair)
		}
	}
	return nil, nil
}

func differ(reads []Read) bool {
	return slices.ContainsFunc(reads, func(r Read) bool { return r.Value != reads[0].Value })
}

// checkSum requires that a final read returns a possible sum. With negative deltas, a lost add
// cannot be told from a duplicated one, so the anomaly is WrongSum.
func (s *strict) checkSum(r Read, possible sums) {
	nearest := possible.nearest(r.Value)
	name := WrongSum
	switch {
	case r.Value == nearest:
		return
	case s.decrements:
	case r.Value < nearest:
		name = Lost
	case r.Value > possible.most || !canAddUpTo(s.adds, possible.most-r.Value):
		name = Twice // missing adds cannot explain the value
	}
	by, direction := r.Value-nearest, "high"
	if r.Value < nearest {
		by, direction = -by, "low"
	}
	s.found.Report(name, []*history.Op{r.Op}, "%s ends with %d, which is %d too %s",
		r.Node, r.Value, by, direction)
}

// checkBounds requires that each read lies between the sum of the negative deltas and the sum of
// the positive deltas that were invoked before the read returned.
func (s *strict) checkBounds() {
	adds := s.adds
	least, most := 0, 0
	for _, r := range history.ByReturn(s.reads) {
		for len(adds) > 0 && adds[0].Invoked.Index < r.Returned.Index {
			least, most = least+min(adds[0].Delta, 0), most+max(adds[0].Delta, 0)
			adds = adds[1:]
		}
		if r.Value < least || r.Value > most {
			s.found.Report(OutOfReach, []*history.Op{r.Op},
				"%s returned %d at %v, when only %d to %d was possible",
				r.Node, r.Value, ms(r.Returned), least, most)
		}
	}
}

// checkGrowth requires that the reads of one run of a node never decrease, until the first negative
// add is invoked.
func (s *strict) checkGrowth() {
	reads := s.reads
	if i := slices.IndexFunc(s.adds, isDecrement); i >= 0 {
		reads = slices.DeleteFunc(slices.Clone(reads),
			func(r Read) bool { return r.Returned.Index > s.adds[i].Invoked.Index })
	}
	for _, indexes := range s.Lives(history.Ops(reads)) {
		var run []Read
		for _, index := range indexes {
			run = append(run, reads[index])
		}
		var highest Read
		ended := history.ByReturn(run)
		for _, r := range run {
			for ; len(ended) > 0 && ended[0].Returned.Index < r.Invoked.Index; ended = ended[1:] {
				if highest.Op == nil || ended[0].Value > highest.Value {
					highest = ended[0]
				}
			}
			if highest.Op != nil && r.Value < highest.Value {
				s.found.Report(Fell, []*history.Op{highest.Op, r.Op},
					"%s returned %d at %v, then %d at %v",
					r.Node, highest.Value, ms(highest.Returned), r.Value, ms(r.Returned))
				highest = r
			}
		}
	}
}

// checkKept requires that each final read includes the indeterminate adds that earlier reads have
// shown. A read does not name them, but it shows their total at least by how far it lies outside
// the range that the acknowledged adds can produce.
func (s *strict) checkKept() {
	possible := sumsOf(s.adds, func(a Add) bool { return a.Outcome == history.Info })
	adds := slices.DeleteFunc(slices.Clone(s.adds),
		func(a Add) bool { return a.Outcome != history.OK })
	low, high := slices.MinFunc(s.finals, byValue).Value, slices.MaxFunc(s.finals, byValue).Value
	least, most := 0, 0
	for _, r := range history.ByReturn(s.reads) {
		for ; len(adds) > 0 && adds[0].Invoked.Index < r.Returned.Index; adds = adds[1:] {
			least, most = least+min(adds[0].Delta, 0), most+max(adds[0].Delta, 0)
		}
		lowest, highest := possible.least+r.Value-most, possible.most+r.Value-least
		if lowest <= low && high <= highest {
			continue
		}
		for _, final := range s.finals {
			switch {
			case !checker.MustAgree(final.Op, r.Op):
			case final.Value < lowest:
				s.reportDropped(r, final, r.Value-most, fmt.Sprint("at least ", lowest))
				return
			case final.Value > highest:
				s.reportDropped(r, final, r.Value-least, fmt.Sprint("at most ", highest))
				return
			}
		}
	}
}

// reportDropped reports a final read that lacks indeterminate adds, whose total an earlier read has
// shown. bound is what the final read should have returned.
func (s *strict) reportDropped(earlier, final Read, total int, bound string) {
	name := Lost
	if s.decrements {
		name = WrongSum
	}
	s.found.Add(checker.Anomaly{
		Name: name, Ops: []*history.Op{earlier.Op, final.Op},
		Meaning: "The final value lacks an add that an earlier read included.",
		Story: evidence.Lines{
			evidence.Of(earlier.Op, "%s returned %d at %v, which needs %d from unacknowledged adds",
				earlier.Node, earlier.Value, ms(earlier.Returned), total),
			evidence.Of(final.Op, "%s ends with %d instead of %s", final.Node, final.Value, bound),
		},
	})
}

// chart plots the reads of each node and the sum of the acknowledged adds.
func (s *strict) chart() *checker.Chart {
	lines, sum := make([]checker.Line, len(s.Nodes)+1), 0
	for i, node := range s.Nodes {
		lines[i+1].Name = node
	}
	lines[0].Name = "acknowledged"
	for _, a := range history.ByReturn(s.adds) {
		if a.Outcome == history.OK {
			sum += a.Delta
			lines[0].Add(a.Returned.Time, float64(sum))
		}
	}
	for _, r := range s.reads {
		if i := slices.Index(s.Nodes, r.Node); i >= 0 {
			lines[i+1].Add(r.Invoked.Time, float64(r.Value))
		}
	}
	return &checker.Chart{
		Title: "Counter value by node", Axis: "value", Lines: lines,
		Note: "The line \"acknowledged\" is the sum of the acknowledged adds. The last point of " +
			"each node is its final read.",
	}
}

func ms(at history.Moment) time.Duration { return at.Time.Round(time.Millisecond) }
