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
	isGarbled bool           // a read has returned a non-integer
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
	if !s.isGarbled { // an element that is returned in another form only seems lost
		s.found.Lead(Lost)
	}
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
		s.isGarbled = true
		s.found.Add(checker.Anomaly{
			Name: Phantom, Ops: []*history.Op{r.Op},
			Meaning: "A read returned a non-integer, but clients add only integers.",
			Story: evidence.Lines{
				evidence.Of(r.Op, "%s returns %s%s", r.Node, r.Foreign[0], s.asText(r.Foreign[0])),
			},
		})
	}
	phantoms, duplicates := r.Elements.Minus(given).Minus(old.phantoms), r.Twice.Minus(old.duplicates)
	s.report(Phantom, phantoms, func(e int) checker.Anomaly { return s.phantom(r, e) })
	s.report(Duplicate, duplicates, func(e int) checker.Anomaly {
		line := evidence.Of(r.Op, "%s returns %s %d more than once at %v",
			r.Node, s.noun, e, ms(r.Returned))
		return checker.Anomaly{Ops: []*history.Op{r.Op}, Story: evidence.Lines{line}}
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
			line := evidence.Of(r.Op, "%s rejected %s %d at %v (%v), but %s returns it",
				a.Node, s.noun, element, ms(a.Returned), a.Code, r.Node)
			return checker.Anomaly{Ops: []*history.Op{a.Op, r.Op}, Story: evidence.Lines{line}}
		case a.Invoked.Index > r.Returned.Index:
			line := evidence.Of(r.Op, "%s returns %s %d at %v, but no client added it until %v",
				r.Node, s.noun, element, ms(r.Returned), ms(a.Invoked))
			return checker.Anomaly{
				Ops: []*history.Op{r.Op, a.Op}, Blamed: []*history.Op{r.Op},
				Story: evidence.Lines{line},
			}
		}
	}
	line := evidence.Of(r.Op, "%s returns %s %d, which no client added", r.Node, s.noun, element)
	return checker.Anomaly{Ops: []*history.Op{r.Op}, Story: evidence.Lines{line}}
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
		s.report(Forgotten, gone, func(e int) checker.Anomaly { return s.forgotten(e, r, reads) })
		had = had.Minus(gone)
	}
}

// forgotten describes an element that a read lacks, although an earlier one of its run has it. That
// one is as likely to be wrong, unless the element was acknowledged.
func (s *strict) forgotten(element int, r Read, run []Read) checker.Anomaly {
	earlier := run[slices.IndexFunc(run,
		func(other Read) bool { return other.Elements.Has(element) && other.Before(r.Op) })]
	line := evidence.Of(r.Op, "%s has %s %d at %v, but no longer at %v",
		r.Node, s.noun, element, ms(earlier.Returned), ms(r.Invoked))
	pair := []*history.Op{earlier.Op, r.Op}
	a := checker.Anomaly{Ops: pair, Blamed: pair, Story: evidence.Lines{line}}
	for _, add := range s.adds {
		if add.Element != element || add.Outcome == history.Fail {
			continue
		}
		a.Cite(add.Op)
		if add.Before(r.Op) && !earlier.Before(add.Op) {
			a.Blamed = []*history.Op{r.Op}
		}
	}
	return a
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
	total := others.Len()
	for _, part := range []history.Ranges{faultFree, acknowledged.Minus(faultFree), s.onlyRead} {
		first := part.First()
		s.report(Lost, first, func(e int) checker.Anomaly {
			a := s.lost(e, last)
			a.Table = s.whoLacks(part, total, last)
			return a
		})
		others = others.Minus(first)
	}
	s.report(Lost, others, func(e int) checker.Anomaly { return s.lost(e, last) })
	sizeLoss(&s.found, s.noun, s.adds, slices.Collect(acknowledged.All()), "a node's final read")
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

// originOf returns the add of a lost element that was acknowledged first. If the element was only
// read, it returns the first add that did not fail.
func (s *strict) originOf(element int) origin {
	adds := slices.DeleteFunc(slices.Clone(s.adds),
		func(a Add) bool { return a.Element != element || a.Outcome == history.Fail })
	if s.onlyRead.Has(element) {
		return origin{adds[0], adds[0].Invoked, s.firstRead[element].Returned}
	}
	add := firstAcknowledged(adds)[element]
	return origin{add, add.Returned, add.Returned}
}

// lost describes a lost element: which node acknowledged or returned it, which nodes lack it at the
// end, and whether a fault separated them.
func (s *strict) lost(element int, last []Read) checker.Anomaly {
	add := s.originOf(element)
	lacking := slices.DeleteFunc(slices.Clone(last),
		func(r Read) bool { return r.Elements.Has(element) || !s.isDue(add, r) })
	a := checker.Anomaly{
		Blamed: history.Ops(lacking[:min(len(lacking), 1)]),
		Ops:    append([]*history.Op{add.Op}, history.Ops(lacking)...),
		Story:  evidence.Lines{s.describeAdd(add, nodesOf(lacking))},
	}
	if s.onlyRead.Has(element) {
		first := s.firstRead[element].Op
		a.Meaning = onlyReadMeaning
		a.Cite(first)
		a.Blamed = []*history.Op{first, lacking[0].Op} // the add need not have taken effect
		a.Story = append(a.Story, evidence.Of(first,
			"%s did not acknowledge it, but %s returned it in a read at %v",
			add.Node, first.Node, ms(add.known)))
	}
	for _, kill := range s.Kills(add.Node) {
		if kill.Index > add.known.Index && len(lacking) == len(last) {
			a.Story = append(a.Story, evidence.Remarkf("%s was killed at %v", add.Node, ms(kill)),
				evidence.Of(lacking[0].Op, "no node had it at the end"))
			return a
		}
	}
	a.Story = append(a.Story, s.describeMissing(element, lacking)...)
	return a
}

// isDue reports whether a final read must include the element of an add.
func (s *strict) isDue(add origin, final Read) bool {
	if add.Before(final.Op) {
		return true
	}
	isOffered := add.Invoked.Index < final.Invoked.Index
	return isOffered && s.onlyRead.Has(add.Element) &&
		checker.MustAgree(final.Op, s.firstRead[add.Element].Op)
}

func nodesOf(reads []Read) (nodes []string) {
	for _, r := range reads {
		nodes = append(nodes, r.Node)
	}
	return nodes
}

// describeAdd says where and when a lost element was added, and which of the nodes that lack it
// were out of reach then.
func (s *strict) describeAdd(add origin, lacking []string) evidence.Line {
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
	return evidence.Of(add.Op, "%s", text)
}

// describeMissing distinguishes nodes that once had the element from nodes that never returned it,
// because the two point to different bugs.
func (s *strict) describeMissing(element int, lacking []Read) (lines evidence.Lines) {
	var forgetful, without []Read
	for _, r := range lacking {
		if s.firstWith(element, r) >= 0 {
			forgetful = append(forgetful, r)
		} else {
			without = append(without, r)
		}
	}
	if len(forgetful) > 0 {
		lines = append(lines, evidence.Of(forgetful[0].Op,
			"%s had it earlier, but not in the final read", printable.List(nodesOf(forgetful))))
	}
	if len(without) > 0 {
		lines = append(lines, evidence.Of(without[0].Op,
			"%s did not have it at the end", printable.List(nodesOf(without))))
	}
	return lines
}

// firstWith returns the index of the first read in which a node returned an element, up to its
// final read end, or -1.
func (s *strict) firstWith(element int, end Read) int {
	return slices.IndexFunc(s.reads, func(r Read) bool {
		return r.Node == end.Node && r.Invoked.Index <= end.Invoked.Index && r.Elements.Has(element)
	})
}

func byInvocation(a, b Read) int { return a.Invoked.Index - b.Invoked.Index }
