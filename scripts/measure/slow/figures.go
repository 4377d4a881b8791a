package main

import (
	"math"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/history"
	"maelraft/scripts/internal/stats"
)

const (
	// quick is the longest latency of a cluster that has recovered: five times that of a request
	// at a follower, and far less than one message of the slow node takes.
	quick = 20 * latency
	// minRecovered is how long before the end of the window a recovery must be complete.
	minRecovered = time.Second
)

// never is the latency of a request that failed or timed out, and the time of an event that did
// not happen. It sorts after every other time.
var never = math.Inf(1)

// timeline has the faults of a test, in the time of its history.
type timeline struct {
	slow     string
	slowAt   time.Duration
	killedAt time.Duration // 0 if the leader was not killed
}

// outcome is what the clients of the nodes other than the slow one saw in a test. Times are in
// milliseconds.
type outcome struct {
	reads, writes []float64 // the latencies of the requests in the window; a cas is a write
	recovery      float64   // from the start of the window to its last request that was not quick
	failover      float64   // from the kill to the first reply that serves a later write
	discarded     int       // tests before this one in which the slow node had the wrong role
	lateness      float64   // the mean error of the network's delays, which grows on a busy machine
}

// newOutcome computes an outcome from operations in the order of their invocation.
func newOutcome(ops []*history.Op, faults timeline) outcome {
	o := outcome{failover: never}
	for _, op := range ops {
		if op.Node == faults.slow {
			continue
		}
		if at := op.Invoked.Time - faults.slowAt; at >= 0 && at < window {
			o.addRequest(op, at)
		}
		afterKill := faults.killedAt > 0 && op.Invoked.Time >= faults.killedAt
		if afterKill && op.Served() && !op.Entry().ReadOnly {
			o.failover = min(o.failover, ms(op.Returned.Time-faults.killedAt))
		}
	}
	return o
}

// addRequest records a request that was sent at the given time of the window.
func (o *outcome) addRequest(op *history.Op, at time.Duration) {
	took := ms(op.Returned.Time - op.Invoked.Time)
	if !op.Served() || took > ms(clientTimeout) {
		took = never
	}
	if op.Entry().ReadOnly {
		o.reads = append(o.reads, took)
	} else {
		o.writes = append(o.writes, took)
	}
	switch {
	case took <= ms(quick):
	case at < window-minRecovered:
		o.recovery = ms(at)
	default:
		o.recovery = never
	}
}

func ms(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// figure reduces the outcomes of one program, for all seeds, to a number.
type figure func([]outcome) float64

func reads(o outcome) []float64    { return o.reads }
func writes(o outcome) []float64   { return o.writes }
func failover(o outcome) []float64 { return []float64{o.failover} }
func recovery(o outcome) []float64 { return []float64{o.recovery} }

// quantile is a quantile of the values of all seeds together. A median of each seed's quantile
// would hide a fault that only some seeds show.
func quantile(values func(outcome) []float64, q float64) figure {
	return func(all []outcome) float64 { return stats.Quantile(pool(all, values), q) }
}

// median is like quantile, but takes the mean of two middle values. The nearest rank would report
// only the better half of the seeds, such as those with a sudden delay.
func median(values func(outcome) []float64) figure {
	return func(all []outcome) float64 { return stats.Median(pool(all, values)) }
}

func pool(outcomes []outcome, values func(outcome) []float64) (all []float64) {
	for _, o := range outcomes {
		all = append(all, values(o)...)
	}
	return all
}

// servedPercent is the share of the requests that were served in time.
func servedPercent(outcomes []outcome) float64 {
	var served, all float64
	for _, o := range outcomes {
		for _, took := range slices.Concat(o.reads, o.writes) {
			all++
			if took != never {
				served++
			}
		}
	}
	return 100 * served / all
}
