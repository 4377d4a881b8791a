package sets

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
)

// strict is the state of the strict check, which considers the reads of each node separately.
type strict struct {
	*history.History
	noun  string // the workload's word for an element
	found checker.Reading
	adds  []Add  // in order of invocation
	reads []Read // the successful reads, in order of invocation
	all   []Read // all reads, including failed ones

	read      history.Ranges // the elements that any read has returned, except for phantoms
	firstRead map[int]Read   // for each of those, the read that returned it first
	onlyRead  history.Ranges // the lost elements that were read, but not acknowledged
}

func (s *strict) judge() checker.Reading {
	s.found.Verdict = checker.Unknown
	s.checkContents()
	for _, indexes := range s.Lives(history.Ops(s.reads)) {
		run := make([]Read, len(indexes))
		for i, index := range indexes {
			run[i] = s.reads[index]
		}
		s.checkMonotonic(run)
	}
	s.checkEnd()
	return s.found
}

// report counts an anomaly for each element, and describes the first few.
func (s *strict) report(
	name string, elements history.Ranges, story func(element int) checker.Anomaly,
) {
	left := elements.Len()
	for e := range elements.All() {
		if s.found.Counts[name] >= checker.MaxExamples {
			break
		}
		a := story(e)
		a.Name = name
		s.found.Add(a)
		left--
	}
	if left > 0 {
		s.found.Counts[name] += left
	}
}

// growing is a set that grows in the course of a history.
type growing struct {
	all  history.Ranges
	size int      // of all
	next []growth // in order
}

type growth struct{ at, element int }

// before returns the content of the set before the event with index at. Successive calls must not
// decrease at, and each overwrites the previous result.
func (g *growing) before(at int) history.Ranges {
	var added []int
	for len(g.next) > 0 && g.next[0].at < at {
		added, g.next = append(added, g.next[0].element), g.next[1:]
	}
	more, _ := history.NewRanges(added...)
	g.size += more.Minus(g.all).Len()
	g.all.Add(more)
	return g.all
}

// reported holds the anomalies already reported for a node, so that each is reported once.
type reported struct {
	phantoms, duplicates history.Ranges
	foreign              bool
}

// checkContents looks for phantom and duplicate elements in each read, and records the others.
func (s *strict) checkContents() {
	s.firstRead = map[int]Read{}
	given := s.offered()
	nodes := map[string]*reported{}
	for _, r := range history.ByReturn(s.reads) {
		old := nodes[r.Node]
		if old == nil {
			old = &reported{}
			nodes[r.Node] = old
		}
		s.checkRead(r, given.before(r.Returned.Index), old)
		fresh := r.Elements.Minus(s.read).And(given.all)
		for element := range fresh.All() {
			s.firstRead[element] = r
		}
		s.read.Add(fresh)
	}
}

func (s *strict) checkRead(r Read, given history.Ranges, old *reported) {
	if len(r.Foreign) > 0 && !old.foreign {
		old.foreign = true
		s.found.Add(checker.Anomaly{
			Name: Phantom, Ops: []*history.Op{r.Op},
			Meaning: "A read returned a non-integer, but clients add only integers.",
			Story: evidence.Remarks(fmt.Sprintf("%s returns %s%s",
				r.Node, r.Foreign[0], s.asText(r.Foreign[0]))),
		})
	}
	phantoms, duplicates := r.Elements.Minus(given).Minus(old.phantoms), r.Twice.Minus(old.duplicates)
	s.report(Phantom, phantoms, func(e int) checker.Anomaly { return s.phantom(r, e) })
	s.report(Duplicate, duplicates, func(e int) checker.Anomaly {
		return checker.Anomaly{
			Ops: []*history.Op{r.Op},
			Story: evidence.Remarks(fmt.Sprintf("%s returns %s %d more than once at %v",
				r.Node, s.noun, e, ms(r.Returned))),
		}
	})
	old.phantoms.Add(phantoms)
	old.duplicates.Add(duplicates)
}

// asText returns a hint if a non-integer element is an added number in quotes. This mistake is
// common, because the keys of JSON and JavaScript objects are strings.
func (s *strict) asText(foreign string) string {
	for _, a := range s.adds {
		if foreign == strconv.Quote(strconv.Itoa(a.Element)) {
			return fmt.Sprintf(", a string, and not the number %d", a.Element)
		}
	}
	return ""
}

// phantom describes an element that a read must not have returned.
func (s *strict) phantom(r Read, element int) checker.Anomaly {
	for _, a := range s.adds {
		switch {
		case a.Element != element:
		case a.Outcome == history.Fail && a.Invoked.Index < r.Returned.Index:
			return checker.Anomaly{Ops: []*history.Op{a.Op, r.Op}, Story: evidence.Remarks(fmt.Sprintf(
				"%s rejected %s %d at %v (%v), but %s returns it",
				a.Node, s.noun, element, ms(a.Returned), a.Code, r.Node))}
		case a.Invoked.Index > r.Returned.Index:
			return checker.Anomaly{Ops: []*history.Op{r.Op, a.Op}, Story: evidence.Remarks(fmt.Sprintf(
				"%s returns %s %d at %v, but no client added it until %v",
				r.Node, s.noun, element, ms(r.Returned), ms(a.Invoked)))}
		}
	}
	return checker.Anomaly{Ops: []*history.Op{r.Op}, Story: evidence.Remarks(fmt.Sprintf(
		"%s returns %s %d, which no client added", r.Node, s.noun, element))}
}

// checkMonotonic requires that each read of one run of a node includes all elements of its
// earlier reads.
func (s *strict) checkMonotonic(reads []Read) {
	var had history.Ranges
	ended := history.ByReturn(reads)
	for _, r := range reads {
		for len(ended) > 0 && ended[0].Returned.Index < r.Invoked.Index {
			had, ended = had.Plus(ended[0].Elements), ended[1:]
		}
		gone := had.Minus(r.Elements)
		s.report(Forgotten, gone, func(e int) checker.Anomaly {
			earlier := reads[slices.IndexFunc(reads,
				func(r Read) bool { return r.Elements.Has(e) })]
			return checker.Anomaly{
				Ops: []*history.Op{earlier.Op, r.Op},
				Story: evidence.Remarks(fmt.Sprintf(
					"%s has %s %d at %v, but no longer at %v",
					r.Node, s.noun, e, ms(earlier.Returned), ms(r.Invoked))),
			}
		})
		had = had.Minus(gone)
	}
}

// offered returns the elements of the adds that did not fail, in order of invocation.
func (s *strict) offered() (all growing) {
	for _, a := range s.adds {
		if a.Outcome != history.Fail {
			all.next = append(all.next, growth{a.Invoked.Index, a.Element})
		}
	}
	return all
}

// acknowledged returns the elements of successful adds, in order of completion.
func (s *strict) acknowledged() (all growing) {
	for _, a := range s.adds {
		if a.Outcome == history.OK {
			all.next = append(all.next, growth{a.Returned.Index, a.Element})
		}
	}
	slices.SortFunc(all.next, func(a, b growth) int { return a.at - b.at })
	return all
}

// known returns the elements that were acknowledged or read, in order of those events.
func (s *strict) known() growing {
	all := s.acknowledged()
	for element, r := range s.firstRead {
		all.next = append(all.next, growth{r.Returned.Index, element})
	}
	slices.SortFunc(all.next, func(a, b growth) int { return a.at - b.at })
	return all
}

// loss is what a final read lacks.
type loss struct {
	read                   Read
	acknowledged, onlyRead history.Ranges
}

// checkEnd requires that every final read includes all elements that were acknowledged, and all
// that any read has returned. Maelstrom makes a final read for each client, so a node may have
// several. The last one that lacks anything then stands for the node.
func (s *strict) checkEnd() {
	acknowledged, offered := s.acknowledged(), s.offered()
	losses := map[string]loss{} // by node
	for _, r := range s.reads {
		if r.Phase != history.Final {
			continue
		}
		l := loss{read: r, acknowledged: acknowledged.before(r.Invoked.Index).Minus(r.Elements)}
		l.onlyRead = s.readButMissing(r, offered.before(r.Invoked.Index).Minus(l.acknowledged))
		if len(l.acknowledged)+len(l.onlyRead) > 0 {
			losses[r.Node] = l
		}
	}
	var last []Read // of each node
	var lost history.Ranges
	for _, index := range s.found.LastAnswers(s.History, history.Ops(s.all)) {
		r := s.all[index]
		if l, lacks := losses[r.Node]; lacks {
			r, lost, s.onlyRead = l.read, lost.Plus(l.acknowledged), s.onlyRead.Plus(l.onlyRead)
		}
		last = append(last, r)
	}
	s.onlyRead = s.onlyRead.Minus(lost)
	s.reportLost(lost, last)
	switch {
	case s.found.Verdict != checker.Unknown:
	case len(last) > 0 && len(acknowledged.all) > 0:
		s.found.Verdict = checker.Valid
	case len(last) == 0 && len(acknowledged.next) > 0:
		s.found.GiveUp("the history has no final read, so it cannot show whether every node "+
			"got every %s; let the test run to its end", s.noun)
	}
}

// readButMissing returns those of the elements that a final read lacks, although other reads oblige
// it to have them.
func (s *strict) readButMissing(final Read, elements history.Ranges) history.Ranges {
	var missing []int
	for element := range s.read.Minus(final.Elements).And(elements).All() {
		if checker.MustAgree(final.Op, s.firstRead[element].Op) {
			missing = append(missing, element)
		}
	}
	all, _ := history.NewRanges(missing...)
	return all
}

// reportLost reports the lost elements: the given acknowledged ones, and those that were only read.
// The first of each kind leads, with a table. Otherwise losses during faults would crowd a loss
// that no fault explains out of the examples.
func (s *strict) reportLost(acknowledged history.Ranges, last []Read) {
	faultFree, others := s.faultFree(acknowledged), acknowledged.Plus(s.onlyRead)
	for _, part := range []history.Ranges{faultFree, acknowledged.Minus(faultFree), s.onlyRead} {
		first := part.First()
		s.report(Lost, first, func(e int) checker.Anomaly {
			a := s.lost(e, last)
			a.Table = s.whoLacks(part, last)
			return a
		})
		others = others.Minus(first)
	}
	s.report(Lost, others, func(e int) checker.Anomaly { return s.lost(e, last) })
}

// propagationTime is how long an acknowledged element has to reach all nodes. A fault that starts
// later does not explain its loss.
const propagationTime = time.Second

// faultFree returns those of the elements that were acknowledged while no fault was active, and at
// least propagationTime before the next one.
func (s *strict) faultFree(elements history.Ranges) history.Ranges {
	var matching []int
	for _, a := range s.adds {
		if a.Outcome == history.OK && elements.Has(a.Element) &&
			s.Calm(a.Returned, propagationTime) {
			matching = append(matching, a.Element)
		}
	}
	all, _ := history.NewRanges(matching...)
	return all
}

// origin is the add of a lost element.
type origin struct {
	Add
	// at is when the add was acknowledged, or else invoked. known is when it was acknowledged, or
	// else first read.
	at, known history.Moment
}

// originOf returns the first acknowledged add of a lost element. If the element was only read, it
// returns the first add that did not fail.
func (s *strict) originOf(element int) origin {
	onlyRead := s.onlyRead.Has(element)
	add := s.adds[slices.IndexFunc(s.adds, func(a Add) bool {
		mayExplainRead := onlyRead && a.Outcome != history.Fail
		return a.Element == element && (a.Outcome == history.OK || mayExplainRead)
	})]
	if onlyRead {
		return origin{add, add.Invoked, s.firstRead[element].Returned}
	}
	return origin{add, add.Returned, add.Returned}
}

// lost describes a lost element: which node acknowledged or returned it, which nodes lack it at the
// end, and whether a fault separated them.
func (s *strict) lost(element int, last []Read) checker.Anomaly {
	add := s.originOf(element)
	a := checker.Anomaly{Ops: []*history.Op{add.Op}}
	var lacking, forgetful []string
	for _, r := range last {
		if !r.Elements.Has(element) {
			lacking = append(lacking, r.Node)
			if s.firstWith(element, r) >= 0 {
				forgetful = append(forgetful, r.Node)
			}
			a.Ops = append(a.Ops, r.Op)
		}
	}
	a.Story = evidence.Remarks(s.describeAdd(add, lacking))
	if s.onlyRead.Has(element) {
		a.Meaning = onlyReadMeaning
		a.Story = append(a.Story, evidence.Remarkf("%s did not acknowledge it, but %s returned it in "+
			"a read at %v", add.Node, s.firstRead[element].Node, ms(add.known)))
	}
	for _, kill := range s.Kills(add.Node) {
		if kill.Index > add.known.Index && len(lacking) == len(last) {
			a.Story = append(a.Story, evidence.Remarks(fmt.Sprintf("%s was killed at %v", add.Node, ms(kill)),
				"no node had it at the end")...)
			return a
		}
	}
	describeMissing(&a, lacking, forgetful)
	return a
}

// describeAdd says where and when a lost element was added, and which of the nodes that lack it
// were out of reach then.
func (s *strict) describeAdd(add origin, lacking []string) string {
	did := "acknowledged"
	if s.onlyRead.Has(add.Element) {
		did = "got"
	}
	text := fmt.Sprintf("%s %s %s %d at %v", add.Node, did, s.noun, add.Element, ms(add.at))
	cut := slices.DeleteFunc(s.Apart(add.Node, add.at), func(node string) bool {
		return !slices.Contains(lacking, node)
	})
	if len(cut) > 0 {
		text += ", while it was partitioned from " + printable.List(cut)
	}
	return text
}

// describeMissing distinguishes nodes that once had the element from nodes that never returned it,
// because the two point to different bugs.
func describeMissing(a *checker.Anomaly, lacking, forgetful []string) {
	without := slices.DeleteFunc(lacking,
		func(node string) bool { return slices.Contains(forgetful, node) })
	if len(forgetful) > 0 {
		a.Story = append(a.Story,
			evidence.Remarks(printable.List(forgetful)+" had it earlier, but not in the final read")...)
	}
	if len(without) > 0 {
		a.Story = append(a.Story, evidence.Remarks(printable.List(without)+" did not have it at the end")...)
	}
}

// firstWith returns the index of the first read in which a node returned an element, up to its
// final read end, or -1.
func (s *strict) firstWith(element int, end Read) int {
	return slices.IndexFunc(s.reads, func(r Read) bool {
		return r.Node == end.Node && r.Invoked.Index <= end.Invoked.Index && r.Elements.Has(element)
	})
}

func byInvocation(a, b Read) int { return a.Invoked.Index - b.Invoked.Index }
