package figures

import (
	"fmt"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/history"
)

// countRequests counts the requests of the load, and splits those that were not served by whether
// their node had a majority.
func (m *Facts) countRequests(c *Faults) {
	var others []*history.Op
	for _, o := range m.Ops {
		switch {
		case IsEndedByBench(o), o.Served():
		case m.Servability.failedWithMajority(o):
			others = append(others, o)
		default:
			c.WithoutMajority++
		}
	}
	c.OtherErrors = CountUnserved(others).Errors
}

// IsEndedByBench reports whether no node could have served an operation, because the bench has
// stopped the test or has crashed the client on purpose.
func IsEndedByBench(o *history.Op) bool {
	return o.Code == history.Stopped || o.Entry().F == PlannedCrash
}

// PlannedCrash is the kafka operation that crashes a client on purpose. It never succeeds.
const PlannedCrash = "crash"

// unserved returns the number of requests of the load that the nodes did not serve.
func (f Faults) unserved() int {
	count := f.WithoutMajority
	for _, e := range f.OtherErrors {
		count += e.Count
	}
	return count
}

// ServedNotes says how many requests of the load were served, and what became of the others. Each
// counts in one of its numbers. all covers the other phases too. ServedNotes returns nil if there
// is neither a fault nor a request that was not served.
func (f Faults) ServedNotes(all Unserved) (notes []string) {
	unserved := f.unserved()
	switch {
	case unserved == 0 && len(f.Effective) == 0:
	case f.Served == f.Requests:
		notes = append(notes, fmt.Sprintf("Served all %d requests.", f.Served))
	default:
		notes = append(notes, fmt.Sprintf("Served %d of %d requests. %s.",
			f.Served, f.Requests, f.describeUnserved()))
	}
	if more := all.Count - unserved; more > 0 {
		notes = append(notes, fmt.Sprintf("Outside the load, %s not served.",
			printable.Count(more, "request was", "requests were")))
	}
	return notes
}

// fate is what has become of some requests.
type fate struct {
	count int
	text  string
}

func (f Faults) describeUnserved() string {
	others := f.Requests - f.Served
	fates := []fate{
		{f.WithoutMajority, f.withoutMajority()},
		{others - f.unserved(), "ended in a planned crash of the client"},
	}
	if len(f.OtherErrors) > 0 {
		first := f.OtherErrors[0]
		rest := f.unserved() - f.WithoutMajority - first.Count
		fates = append(fates, fate{first.Count, first.outcome()}, fate{rest, "failed otherwise"})
	}
	var parts []string
	for _, one := range fates {
		if one.count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", one.count, one.text))
		}
	}
	last := len(parts) - 1
	if last == 0 {
		return "The other " + parts[0]
	}
	// The text of an error has a comma, so the last part needs one too.
	return fmt.Sprintf("Of the other %d, %s, and %s",
		others, strings.Join(parts[:last], ", "), parts[last])
}

func (f Faults) withoutMajority() string {
	for name, count := range f.Effective {
		if count > 0 && (faultplan.Kills(name) || name == faults.Pause) {
			return "went to a node that was down or without a majority"
		}
	}
	return "went to a node without a majority"
}
