package registers

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
)

const (
	// shrinkLimit and drawLimit bound the work on an example, within the deadline of the check.
	shrinkLimit = 3 * time.Second
	drawLimit   = time.Second
	// explainLines is how many operations an explanation lists at most.
	explainLines = 12
	// maxDrawn is how many operations a picture has at most.
	maxDrawn = 500
)

const wrongCodeMeaning = "The values are linearizable, but an error code is wrong. A read or cas " +
	"of a key that does not exist must fail with error 20. A cas that finds another value must " +
	"fail with error 22."

// explainDoubt says why the search of a key gave up, and what makes the search easier.
func explainDoubt(ops []*Access, cause error) string {
	var returns []int
	unknown := 0
	for _, o := range ops {
		if o.Op.Outcome != history.Info {
			returns = append(returns, o.Op.Returned.Index)
		} else if o.F != Read {
			unknown++
		}
	}
	slices.Sort(returns)
	concurrent, invoked := 0, 0
	for _, o := range ops {
		if o.Op.Outcome != history.Info {
			invoked++
			concurrent = max(concurrent, invoked-sort.SearchInts(returns, o.Op.Invoked.Index))
		}
	}
	remedy := "fewer clients per key"
	if unknown > concurrent {
		remedy = "fewer operations per key, or with fewer timeouts"
	}
	return fmt.Sprintf("%v. The key has %d operations, up to %d at a time, and %d updates of "+
		"unknown outcome. Run the test with %s", cause, len(ops), concurrent, unknown, remedy)
}

// explain describes the violation. The description includes the operation at fault even if the
// deadline has passed.
func (v *violation) explain(key int, ops []*Access, deadline time.Time) checker.Anomaly {
	var p *problem
	var heading, conclusion string
	var shown []*Access
	if v.reason != "" {
		shown = append(slices.Clone(v.evidence), v.culprit)
		slices.SortStableFunc(shown, byInvocation)
		p = everything.problem(shown, v.reading)
		if until := within(shrinkLimit, deadline); p.solve(until).culprit != v.culprit {
			// A cas among the evidence fails without its context, and the picture would blame it.
			p = v.shrink(ops, until).problem(ops, v.reading)
		}
		heading, conclusion = fmt.Sprintf("key %d:", key), v.reason
	} else {
		w := v.shrink(ops, within(shrinkLimit, deadline))
		p = w.problem(ops, v.reading)
		for _, s := range p.register.steps {
			shown = append(shown, s.access)
		}
		heading, conclusion = w.heading(key), p.conclusion(v.culprit)
	}
	found := checker.Anomaly{
		Name: v.name(), Story: []string{heading}, Page: p.draw(within(drawLimit, deadline)),
	}
	for _, o := range lastOps(shown, maxDrawn, v.culprit) {
		found.Ops = append(found.Ops, o.Op)
	}
	if left := len(shown) - explainLines; left > 0 {
		found.Story = append(found.Story, fmt.Sprintf("(%d earlier operations)", left))
	}
	for _, o := range lastOps(shown, explainLines, v.culprit) {
		found.Story = append(found.Story, formatAccess(o))
	}
	if v.wrongCode {
		conclusion = dueCode(v.culprit)
	}
	found.Story = append(found.Story, conclusion)
	return found
}

func (w window) heading(key int) string {
	if w.initial == absent {
		return fmt.Sprintf("key %d, from its first operation on:", key)
	}
	return fmt.Sprintf("key %d, whatever its value was before:", key)
}

// conclusion says what a failed search has proved.
func (p *problem) conclusion(culprit *Access) string {
	text := "no order of these operations, each between its start and its end, explains " +
		culprit.mention()
	if n := len(p.unknown); n > 0 {
		text += fmt.Sprintf(" (even allowing for %d more that may have taken effect at any time: "+
			"their outcome is unknown, or they overlap an end of this excerpt)", n)
	}
	return text
}

// dueCode names the error code that would have been right.
func dueCode(o *Access) string {
	switch {
	case o.F == CAS && o.Op.Code == history.Precondition:
		return o.mention() + " has error 22, but error 20 is due if the key does not exist"
	case o.F == CAS && o.Op.Code == history.NotFound:
		return o.mention() + " has error 20, but error 22 is due if the key has another value"
	case o.F == Read && o.To == Null && o.Op.Outcome == history.OK:
		return o.mention() + " has no error, but error 20 is due if the key does not exist"
	default:
		return o.mention() + " contradicts the error code of a cas: error 20 is due if the key " +
			"does not exist, and error 22 if it has another value"
	}
}

// lastOps returns the last n operations. The culprit replaces the first if it is not among them.
func lastOps(ops []*Access, n int, culprit *Access) []*Access {
	last := slices.Clone(ops[max(0, len(ops)-n):])
	if !slices.Contains(last, culprit) {
		last[0] = culprit
	}
	return last
}

// shrink returns a short window that ends with the culprit and is not linearizable from any initial
// value. If it finds none by the deadline, it returns the window of the violation.
func (v *violation) shrink(ops []*Access, deadline time.Time) window {
	best := v.window
	best.end = v.culprit.Op.Returned.Index
	last := slices.Index(ops, v.culprit)
	// impossible tries the window that starts the given number of operations before the culprit.
	impossible := func(before int) bool {
		w := window{anyValue, ops[last-before].Op.Invoked.Index, best.end}
		if w.start < best.start {
			return true // best is shorter
		}
		if !time.Now().Before(deadline) {
			return false
		}
		if w.problem(ops, v.reading).solve(deadline).culprit != v.culprit {
			return false
		}
		best = w
		return true
	}
	for low, high := 0, 0; low <= last; low, high = high+1, min(2*high+1, last) {
		if impossible(high) {
			sort.Search(high-low, func(i int) bool { return impossible(low + i) })
			break
		}
	}
	return best
}

func formatAccess(o *Access) string {
	where := ""
	if o.Op.Node != "" { // some histories do not name the nodes
		where = fmt.Sprintf(" at %-3s", o.Op.Node)
	}
	return fmt.Sprintf("%9.4f s to %9.4f s  process %-3d%s %s",
		o.Op.Invoked.Time.Seconds(), o.Op.Returned.Time.Seconds(),
		o.Op.Process, where, o.describe())
}

// mention refers to an operation within a sentence.
func (a *Access) mention() string {
	return fmt.Sprintf("%q of process %d", a.describe(), a.Op.Process)
}

// draw returns porcupine's interactive visualization of the problem. It returns "" if the problem
// is too large, or on error.
func (p *problem) draw(deadline time.Time) string {
	if len(p.known)+len(p.unknown) > maxDrawn {
		return ""
	}
	ops := slices.Clone(p.known)
	last := int64(0)
	for _, o := range ops {
		last = max(last, o.Return)
	}
	for _, o := range p.unknown {
		last = max(last, int64(o.Op.Invoked.Index))
	}
	for _, o := range p.unknown {
		ops = append(ops, porcupine.Operation{
			ClientId: -1 - len(ops), Call: int64(o.Op.Invoked.Index), Return: last + 1,
			Input: step{
				act: actNothing, invoked: o.Op.Invoked.Index, returned: math.MaxInt,
				access: o,
			},
		})
	}
	// porcupine draws one line per client. An unknown operation overlaps the later operations of
	// its thread, so it has a client of its own.
	compactClients(ops)
	ops = p.register.index(ops)
	model := p.register.model()
	p.register.search = search{
		budget: budget{left: memoryLimit, deadline: deadline}, allowance: math.MaxInt,
	}
	_, info := porcupine.CheckOperationsVerbose(model, ops, 0)
	if p.register.budget.exhausted != nil {
		return "" // the page would blame the operation at which the search stopped
	}
	// Visualize replays the longest orders through the model.
	p.register.budget = budget{left: math.MaxInt64, deadline: time.Now().Add(limit)}
	var page strings.Builder
	if porcupine.Visualize(model, info, &page) != nil {
		return ""
	}
	return page.String()
}

// compactClients renumbers clients from 0 on.
func compactClients(ops []porcupine.Operation) {
	numbers := map[int]int{}
	for i := range ops {
		n, ok := numbers[ops[i].ClientId]
		if !ok {
			n = len(numbers)
			numbers[ops[i].ClientId] = n
		}
		ops[i].ClientId = n
	}
}

// describe formats an operation and its outcome.
func (a *Access) describe() string {
	text, from, to := "read", cmp.Or(a.From, Null), cmp.Or(a.To, Null) // see CheckNullable
	switch {
	case a.F == Write:
		text = "write " + to
	case a.F == CAS:
		text = fmt.Sprintf("cas %s to %s", from, to)
	case a.Op.Outcome == history.OK:
		text = "read " + to
	}
	switch {
	case a.Op.Code == history.NotFound:
		return text + ": no such key"
	case a.Op.Code == history.Precondition:
		return text + ": value differs"
	case a.Op.Outcome == history.Info:
		return text + ": unknown"
	case a.Op.Outcome == history.Fail:
		return text + ": failed"
	}
	return text + ": ok"
}
