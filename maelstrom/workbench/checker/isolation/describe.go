package isolation

import (
	"fmt"
	"strings"
	"time"

	"maelraft/maelstrom/workbench/checker"
)

// report adds an anomaly if a model forbids it.
func (a *analysis) report(name string, by []int32, format string, args ...any) {
	if a.forbids(name) {
		a.add(name, by, format, args...)
	}
}

// add adds an anomaly. In its story, T1 is the first of by.
func (a *analysis) add(name string, by []int32, format string, args ...any) {
	found := checker.Anomaly{Name: name}
	if a.found.Counts[name] < checker.MaxExamples {
		a.introduce(&found, by, a.shared(by))
		found.Story = append(found.Story, fmt.Sprintf(format, args...))
	}
	a.found.Add(found)
}

// shared returns the keys that all of some transactions touched: what is wrong with them lies
// there.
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

// introduce says who T1, T2 and so on are, and what they did to some keys, or to all.
func (a *analysis) introduce(found *checker.Anomaly, by []int32, keys map[int]bool) {
	for i, n := range by {
		t := a.transactions[n]
		did := t.tell(keys)
		found.Ops = append(found.Ops, t.Op)
		found.Captions = append(found.Captions, fmt.Sprintf("T%d: %s", i+1, did))
		found.Story = append(found.Story, fmt.Sprintf("T%d is [%s] at %s, %v to %v",
			i+1, did, t.Node, t.Invoked.Time.Round(precision), t.Returned.Time.Round(precision)))
	}
}

// reportCycle adds a cycle, and tells why each transaction in it must have come before the next.
func (a *analysis) reportCycle(name string, cycle []edge) {
	found := checker.Anomaly{Name: name}
	if a.found.Counts[name] < checker.MaxExamples {
		var by []int32
		for _, e := range cycle {
			by = append(by, e.from)
		}
		keys := map[int]bool{} // that it is about
		for _, e := range cycle {
			if e.write != none {
				keys[a.writes[e.write].key] = true
			}
		}
		a.introduce(&found, by, keys)
		for i, e := range cycle {
			next := (i + 1) % len(cycle)
			why, label := a.tell(e, i+1, next+1)
			found.Arrows = append(found.Arrows, checker.Arrow{From: i, To: next, Label: label})
			found.Story = append(found.Story, fmt.Sprintf("T%d came before T%d: %s", i+1, next+1, why))
		}
	}
	a.found.Add(found)
}

// tell says in words what an edge from Tm to Tn rests on, and its name.
func (a *analysis) tell(e edge, m, n int) (why, name string) {
	switch e.reason {
	case realtime:
		gap := a.transactions[e.to].Invoked.Time - a.transactions[e.from].Returned.Time
		return fmt.Sprintf("it had ended %v before T%d began", gap.Round(precision), n), "realtime"
	case process:
		return fmt.Sprintf("the same client asked for T%d afterwards", n), "process"
	}
	w, wrote := a.writes[e.write], "appended"
	if a.registers {
		wrote = "wrote"
	}
	on := func(name string) string { return fmt.Sprintf("%s key %d", name, w.key) }
	last, known := a.Last[w.key]
	switch {
	case e.reason&rw != 0:
		return fmt.Sprintf("it read key %d, and the %d that T%d %s was not there yet",
			w.key, w.value, n, wrote), on("rw")
	case e.reason&wr != 0:
		return fmt.Sprintf("T%d read the %d in key %d that T%d %s", n, w.value, w.key, m, wrote), on("wr")
	case known && last == w.value:
		return fmt.Sprintf("both wrote to key %d, and in the end it had the %d of T%d",
			w.key, w.value, n), on("ww")
	default:
		return fmt.Sprintf("it %s to key %d, and only then T%d %s %d",
			wrote, w.key, n, wrote, w.value), on("ww")
	}
}

const (
	// maxWords is how many micro-operations, or values of a list, are told.
	maxWords = 8
	// precision is that of times.
	precision = 100 * time.Microsecond
)

// tell lists what the client of a transaction got: of some keys, or of all.
func (t Transaction) tell(keys map[int]bool) string {
	var parts []string
	for _, m := range t.MicroOps {
		if len(parts) < maxWords && (len(keys) == 0 || keys[m.Key]) {
			parts = append(parts, m.String())
		}
	}
	if len(parts) < len(t.MicroOps) {
		parts = append(parts, "...")
	}
	return strings.Join(parts, ", ")
}

// String tells a micro-operation, whatever a node made of it.
func (m MicroOp) String() string { return fmt.Sprintf("%.20s %d %s", m.F, m.Key, Show(m.Value)) }

// Show writes what stands in a key: an integer, a list, or nothing.
func Show(value any) string {
	if single, ok := value.(int); ok {
		return fmt.Sprint(single)
	}
	return words(MicroOp{Value: value}.values())
}

// words writes values that were read, of a long list the last.
func words(values []int) string {
	switch {
	case len(values) == 0:
		return "null"
	case len(values) > maxWords:
		return "[... " + strings.Trim(fmt.Sprint(values[len(values)-maxWords:]), "[")
	default:
		return fmt.Sprint(values)
	}
}
