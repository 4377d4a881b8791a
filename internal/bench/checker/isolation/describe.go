package isolation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
)

// report adds an anomaly if a model forbids it.
func (a *analysis) report(name string, by []int32, format string, args ...any) {
	a.noticed[name] = true
	if a.forbids(name) {
		a.add(name, by, format, args...)
	}
}

// add adds an anomaly regardless of the models. In its description, T1 is by[0], T2 is by[1], and
// so on.
func (a *analysis) add(name string, by []int32, format string, args ...any) {
	found := checker.Anomaly{Name: name}
	if a.found.Counts[name] < checker.MaxExamples {
		a.introduce(&found, by, a.shared(by), nil)
		found.Story = append(found.Story, evidence.Remarkf(format, args...))
	}
	a.found.Add(found)
}

// shared returns the keys that all the given transactions accessed. An anomaly among them concerns
// these keys.
func (a *analysis) shared(by []int32) map[int]bool {
	times := map[int]int{}
	for _, n := range by {
		touched := map[int]bool{}
		for _, m := range a.transactions[n].MicroOps {
			touched[m.Key] = true
		}
		for key := range touched {
			times[key]++
		}
	}
	keys := map[int]bool{}
	for key, n := range times {
		if n == len(by) {
			keys[key] = true
		}
	}
	return keys
}

// introduce describes T1, T2 and so on, with their accesses to the given keys, or to all keys if
// none are given. The witnesses and the sources of the reads follow.
func (a *analysis) introduce(
	found *checker.Anomaly, by []int32, keys map[int]bool, witnesses []read,
) {
	cited := citations{}
	for i, n := range by {
		t := a.transactions[n]
		isShown := func(at int) bool { return len(keys) == 0 || keys[t.MicroOps[at].Key] }
		did := t.describe(isShown)
		found.Ops = append(found.Ops, t.Op)
		found.Captions = append(found.Captions, fmt.Sprintf("T%d: %s", i+1, did))
		found.Story = append(found.Story, t.line(i+1, did))
		for at := range t.MicroOps {
			if isShown(at) {
				a.citeSource(cited, n, int32(at))
			}
		}
	}
	for _, r := range witnesses {
		cited[r.by] = append(cited[r.by], int(r.at))
		a.citeSource(cited, r.by, r.at)
	}
	for _, n := range by {
		delete(cited, n)
	}
	for i, n := range slices.Sorted(maps.Keys(cited)) {
		t := a.transactions[n]
		did := t.describe(func(at int) bool { return slices.Contains(cited[n], at) })
		number := len(by) + i + 1
		found.Cite(t.Op)
		found.Captions = append(found.Captions, fmt.Sprintf("T%d: %s", number, did))
		found.Story = append(found.Story, t.line(number, did))
	}
}

// line introduces the transaction under a number.
func (t Transaction) line(number int, did string) evidence.Line {
	line := evidence.Of(t.Op, "T%d is [%s] at %s, %v to %v", number, did, t.Node,
		t.Invoked.Time.Round(precision), t.Returned.Time.Round(precision))
	if t.Outcome == history.Info {
		line.Text += ", outcome unknown"
	}
	return line
}

// reportCycle adds a cycle, and explains why each of its transactions must precede the next.
func (a *analysis) reportCycle(name string, cycle []edge) {
	found := checker.Anomaly{Name: name, Meaning: meanings[name]}
	a.noticed[name] = true
	if a.found.Counts[name] < checker.MaxExamples {
		a.explain(&found, a.withPremises(cycle))
	}
	a.found.Add(found)
}

// explain describes some edges and their transactions. An implied edge follows the edges that make
// its origin visible to a reader.
func (a *analysis) explain(found *checker.Anomaly, edges []edge) {
	var by []int32
	number := map[int32]int{} // by transaction, from 1
	keys := map[int]bool{}    // the keys that the edges involve
	var witnesses []read
	for _, e := range edges {
		witnesses = append(witnesses, a.witnesses(e)...)
		for _, n := range []int32{e.from, e.to} {
			if number[n] == 0 {
				by = append(by, n)
				number[n] = len(by)
			}
		}
		if e.write != none {
			keys[a.writes[e.write].key] = true
		}
	}
	a.introduce(found, by, keys, witnesses)
	for i, e := range edges {
		m, n := number[e.from], number[e.to]
		why, label := a.describeEdge(e, m, n)
		if e.reason == implied {
			why = fmt.Sprintf("both wrote to key %d, and T%d, which depends on T%d, read the %d of T%d",
				a.writes[e.write].key, number[edges[i-1].to], m, a.writes[e.write].value, n)
		}
		if e.isInferred() {
			why = a.describeInferred(e, number)
		}
		line := evidence.Remarkf("T%d came before T%d: %s", m, n, why)
		if e.reason == ww && !a.registers && a.writes[e.write].place == 0 { // see orderUnread
			line = evidence.Remarkf("T%d must precede T%d, unless T%[2]d's %d in key %d is lost: "+
				"a read has the append of T%[1]d without it",
				m, n, a.writes[e.write].value, a.writes[e.write].key)
		}
		found.Arrows = append(found.Arrows, checker.Arrow{From: m - 1, To: n - 1, Label: label})
		found.Story = append(found.Story, line)
	}
}

// describeEdge returns the explanation and the label of an edge from Tm to Tn.
func (a *analysis) describeEdge(e edge, m, n int) (why, name string) {
	switch e.reason {
	case realtime:
		gap := a.transactions[e.to].Invoked.Time - a.transactions[e.from].Returned.Time
		return fmt.Sprintf("it completed %v before T%d began", gap.Round(precision), n), "realtime"
	case process:
		return fmt.Sprintf("the same client invoked T%d afterward", n), "process"
	}
	w, wrote := a.writes[e.write], "appended"
	if a.registers {
		wrote = "wrote"
	}
	on := func(name string) string { return fmt.Sprintf("%s key %d", name, w.key) }
	last, known := a.Last[w.key]
	switch {
	case e.reason&rw != 0:
		return fmt.Sprintf("it read key %d, and the %d that T%d %s was not there",
			w.key, w.value, n, wrote), on("rw")
	case e.reason&wr != 0:
		return fmt.Sprintf("T%d read the %d in key %d that T%d %s",
			n, w.value, w.key, m, wrote), on("wr")
	case known && last == w.value:
		return fmt.Sprintf("both wrote to key %d, and the final value is the %d of T%d",
			w.key, w.value, n), on("ww")
	default:
		return fmt.Sprintf("it %s to key %d, and only then T%d %s %d",
			wrote, w.key, n, wrote, w.value), on("ww")
	}
}

const (
	// maxShown limits the micro-operations, or list elements, in a description.
	maxShown = 8
	// precision is the unit to which times are rounded.
	precision = 100 * time.Microsecond
)

// describe lists some of the transaction's micro-operations, which isShown selects by index.
func (t Transaction) describe(isShown func(at int) bool) string {
	var parts []string
	for at, m := range t.MicroOps {
		if len(parts) < maxShown && isShown(at) {
			parts = append(parts, m.String())
		}
	}
	if len(parts) < len(t.MicroOps) {
		parts = append(parts, "...")
	}
	return strings.Join(parts, ", ")
}

// String formats a micro-operation, even a malformed one from a reply.
func (m MicroOp) String() string { return fmt.Sprintf("%.20s %d %s", m.F, m.Key, Show(m.Value)) }

// Show formats the value of a key: an integer, a list or null.
func Show(value any) string {
	if single, ok := value.(int); ok {
		return fmt.Sprint(single)
	}
	return formatValues(MicroOp{Value: value}.values())
}

// formatValues formats the values of a read. It shows only the end of a long list.
func formatValues(values []int) string {
	switch {
	case len(values) == 0:
		return "null"
	case len(values) > maxShown:
		return "[... " + strings.Trim(fmt.Sprint(values[len(values)-maxShown:]), "[")
	default:
		return fmt.Sprint(values)
	}
}
