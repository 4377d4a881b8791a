package figures

import "maelraft/internal/bench/history"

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
