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
	// explainLimit is the timeout of each check that explain runs.
	explainLimit = 5 * time.Second
	// explainLines is how many operations an explanation lists at most.
	explainLines = 12
)

// explain shrinks the non-linearizable history of one key and describes the result. It first drops
// events from the end while the rest is not linearizable, then from the start while the rest is not
// linearizable from any initial value.
func explain(key int, ops []*Access, rd reading) checker.Anomaly {
	end := shortestPrefix(ops, rd)
	window, start := shortestSuffix(ops, rd, end)
	shown := shownOps(window)
	found := checker.Anomaly{Name: NotLinearizable, Page: window.draw()}
	for _, o := range shown {
		found.Ops = append(found.Ops, o.Op)
	}
	if start < 0 {
		found.Story = append(found.Story, fmt.Sprintf("key %d, from its first operation on:", key))
	} else {
		found.Story = append(found.Story,
			fmt.Sprintf("key %d, whatever its value was before:", key))
	}
	if left := len(shown) - explainLines; left > 0 {
		found.Story = append(found.Story, fmt.Sprintf("(%d earlier operations)", left))
		shown = shown[left:]
	}
	for _, o := range shown {
		found.Story = append(found.Story, formatAccess(o))
	}
	last := "no order of these operations, each between its start and its end, explains the results"
	if n := len(window.unknown); n > 0 {
		last += fmt.Sprintf(" (even allowing for %d more that may have taken effect at any time: "+
			"their outcome is unknown, or they overlap the start of this excerpt)", n)
	}
	found.Story = append(found.Story, last)
	return found
}

func formatAccess(o *Access) string {
	where := ""
	if o.Op.Node != "" { // some histories do not name the nodes
		where = fmt.Sprintf(" at %-3s", o.Op.Node)
	}
	return fmt.Sprintf("%9.4f s to %9.4f s  process %-3d%s %s",
		o.Op.Invoked.Time.Seconds(), o.Op.Returned.Time.Seconds(), o.Op.Process, where, o.describe())
}

// shownOps lists the operations with known outcome in order of invocation.
func shownOps(p *problem) []*Access {
	var shown []*Access
	for _, k := range p.known {
		shown = append(shown, k.Input.(step).access)
	}
	slices.SortFunc(shown, func(a, b *Access) int {
		return a.Op.Invoked.Index - b.Op.Invoked.Index
	})
	return shown
}

// shortestPrefix returns the index of the first event after which the history is not linearizable.
// Binary search works because no longer prefix is linearizable either. In a long history, the
// search is confined to a window that is not linearizable by itself.
func shortestPrefix(ops []*Access, rd reading) int {
	w, _ := findInvalidWindow(ops, rd, windowOps, time.Now().Add(limit))
	var ends []int
	for _, o := range ops {
		if w.start < o.Op.Returned.Index && o.Op.Returned.Index <= w.end {
			ends = append(ends, o.Op.Returned.Index)
		}
	}
	slices.Sort(ends)
	i := sort.Search(len(ends), func(i int) bool {
		w.end = ends[i]
		return w.problem(ops, rd).check(explainLimit) == checker.Invalid
	})
	if i == len(ends) {
		return math.MaxInt // a check timed out
	}
	return ends[i]
}

// shortestSuffix returns the shortest window up to end that is not linearizable from any initial
// value, and its start. If there is none, it returns the whole prefix and -1.
func shortestSuffix(ops []*Access, rd reading, end int) (*problem, int) {
	var starts []int
	for _, o := range ops {
		if o.Op.Invoked.Index <= end {
			starts = append(starts, o.Op.Invoked.Index)
		}
	}
	slices.Sort(starts)
	impossible := func(size int) *problem {
		p := window{anyValue, starts[len(starts)-size], end}.problem(ops, rd)
		if p.check(explainLimit) == checker.Invalid {
			return p
		}
		return nil
	}
	for size := 1; size/2 < len(starts); size *= 2 {
		if impossible(min(size, len(starts))) == nil {
			continue
		}
		for s := size/2 + 1; s <= min(size, len(starts)); s++ {
			if p := impossible(s); p != nil {
				return p, starts[len(starts)-s]
			}
		}
	}
	return window{absent, -1, end}.problem(ops, rd), -1
}

// draw returns porcupine's interactive visualization of the problem, or "" on error.
func (p *problem) draw() string {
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
	_, info := porcupine.CheckOperationsVerbose(model, ops, explainLimit)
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
