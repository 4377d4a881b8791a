package availability

import (
	"math"
	"slices"
	"time"

	"maelraft/internal/bench/history"
)

// never is the time of an event that did not happen. It sorts after every other time.
var never = math.Inf(1)

// outcome is what the clients saw in one test. Times are in milliseconds, and a cas is a write.
type outcome struct {
	requests, late   int // late: a running node did not reply before the client timed out
	served, messages int
	due, missed      int
	bytes            int       // of the messages
	reads, writes    []float64 // the latencies of the due requests
	waited           float64   // the sum of those that were served
	firstWrite       float64   // from the start, or from a script's strike
	longestGap       float64   // after the first write: the time with a majority until the next
	invalid          error
}

func newOutcome(s scenario, ops []*history.Op, t timeline) outcome {
	o := outcome{requests: len(ops), firstWrite: never, longestGap: never}
	var start time.Duration
	if s.script != nil {
		start = strikeAt
	}
	var written []time.Duration
	for _, op := range ops {
		at := op.Invoked.Time
		if t.alwaysAble(op.Node, at, at+s.timeout) {
			o.addDue(op, s.timeout)
		}
		if op.Returned.Time-at >= s.timeout && t.alwaysRunning(op.Node, at, at+s.timeout) {
			o.late++
		}
		if !op.Served() {
			continue
		}
		o.served++
		if !op.Entry().ReadOnly && at >= start {
			written = append(written, op.Returned.Time)
		}
	}
	if len(written) == 0 {
		return o
	}
	slices.Sort(written)
	o.firstWrite, o.longestGap = millis(written[0]-start), 0
	for i, next := range append(written[1:], s.duration) {
		o.longestGap = max(o.longestGap, millis(t.withMajority(written[i], next)))
	}
	return o
}

// addDue records a request that the faults allowed its node to serve. A missed one counts with the
// client's timeout, or a node could lower its p99 by never answering its slowest requests.
func (o *outcome) addDue(op *history.Op, timeout time.Duration) {
	o.due++
	took := millis(timeout)
	if op.Served() {
		took = millis(op.Returned.Time - op.Invoked.Time)
		o.waited += took
	} else {
		o.missed++
	}
	if op.Entry().ReadOnly {
		o.reads = append(o.reads, took)
	} else {
		o.writes = append(o.writes, took)
	}
}

func millis(d time.Duration) float64 { return float64(d) / float64(ms) }
