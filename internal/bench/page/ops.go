package page

import (
	"fmt"
	"math"
	"slices"
	"time"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/summary"
)

const (
	// maxPoints is how many operations the scatter shows; up to maxFailures of
	// them are failed or unknown ones, which are kept first.
	maxPoints   = 12_000
	maxFailures = 4_000
	// stretches is the number of time intervals. In each, the slowest and the fastest operation of
	// every function are always shown.
	stretches = 500
	// maxPointText is how many bytes of an operation's values are shown.
	maxPointText = 80
	// maxBins is how many bars show throughput.
	maxBins = 120
	// fewBins limits the number of bars if each covers less than a second.
	fewBins = 40
	// curveSteps is how many points a latency curve has.
	curveSteps = 200
)

// Outcomes of an operation, as the charts distinguish them.
const (
	endOK      = iota
	endRefused // an error that is a correct result; see history.Op.Served
	endFailed
	endUnknown
	ends // how many there are
)

func endOf(o *history.Op) int {
	switch {
	case o.Outcome == history.OK:
		return endOK
	case o.Served():
		return endRefused
	case o.Outcome == history.Fail:
		return endFailed
	default:
		return endUnknown
	}
}

// opText describes an operation. A history records a right refusal as fail, but it is no failure.
func opText(o *history.Op) string {
	shown := *o
	if endOf(o) == endRefused {
		shown.Outcome = "refused"
	}
	return shown.String()
}

// pointData has one entry per shown operation in each list: when it was
// invoked, how long it took, its function and node (as indices), how it ended,
// its process, and the rest in words.
type pointData struct {
	At        []float64 `json:"at"`
	Took      []float64 `json:"took"`
	Functions []int     `json:"f"`
	Nodes     []int     `json:"node"`
	Ends      []int     `json:"end"`
	Processes []int     `json:"process"`
	Texts     []string  `json:"text"`
}

func points(ops []*history.Op, functions, nodes []string, end time.Duration) (pointData, string) {
	shown, note := thin(ops, functions, end)
	var d pointData
	for _, o := range shown {
		d.At = append(d.At, millis(o.Invoked.Time))
		d.Took = append(d.Took, millis(o.Returned.Time-o.Invoked.Time))
		d.Functions = append(d.Functions, slices.Index(functions, o.Entry().F))
		d.Nodes = append(d.Nodes, slices.Index(nodes, o.Node))
		d.Ends = append(d.Ends, endOf(o))
		d.Processes = append(d.Processes, o.Process)
		d.Texts = append(d.Texts, summary.Clip(opText(o), maxPointText))
	}
	return d, note
}

// thin selects the operations to draw if there are too many: the failed and unknown ones, the
// extremes of each interval, and an even sample of the rest.
func thin(ops []*history.Op, functions []string, end time.Duration) ([]*history.Op, string) {
	if len(ops) <= maxPoints {
		return ops, fmt.Sprintf("All %d operations.", len(ops))
	}
	keep := make([]bool, len(ops))
	var failures []int
	for i, o := range ops {
		if e := endOf(o); e == endFailed || e == endUnknown {
			failures = append(failures, i)
		}
	}
	kept := markEvenly(keep, failures, maxFailures)
	note := fmt.Sprintf("%d of %d operations: %d of the %d unserved and unknown ones, ", maxPoints, len(ops), kept, len(failures))
	kept += markExtremes(keep, ops, len(functions), end)
	var rest []int
	for i := range ops {
		if !keep[i] {
			rest = append(rest, i)
		}
	}
	markEvenly(keep, rest, maxPoints-kept)
	var shown []*history.Op
	for i, o := range ops {
		if keep[i] {
			shown = append(shown, o)
		}
	}
	return shown, note + fmt.Sprintf("the slowest and the fastest of each %.2g s and function, and an even sample of the rest.", end.Seconds()/stretches)
}

// markEvenly marks up to n of the indices, evenly spread, and returns how many.
func markEvenly(keep []bool, indices []int, n int) int {
	n = min(n, len(indices))
	for i := range n {
		keep[indices[i*len(indices)/n]] = true
	}
	return n
}

// markExtremes marks the slowest and the fastest operation of each interval and function, and
// returns how many of them were newly marked.
func markExtremes(keep []bool, ops []*history.Op, functions int, end time.Duration) int {
	type cell struct {
		stretch int
		f       string
	}
	extremes := make(map[cell][2]int, stretches*functions) // fastest, slowest
	for i, o := range ops {
		c := cell{int(float64(o.Invoked.Time) / float64(max(end, 1)) * stretches), o.Entry().F}
		e, ok := extremes[c]
		if !ok {
			e = [2]int{i, i}
		}
		took := o.Returned.Time - o.Invoked.Time
		if took < ops[e[0]].Returned.Time-ops[e[0]].Invoked.Time {
			e[0] = i
		}
		if took > ops[e[1]].Returned.Time-ops[e[1]].Invoked.Time {
			e[1] = i
		}
		extremes[c] = e
	}
	marked := 0
	for _, e := range extremes {
		for _, i := range e {
			if !keep[i] {
				keep[i] = true
				marked++
			}
		}
	}
	return marked
}

// rateData counts completed operations per time bin and outcome.
type rateData struct {
	Bin  float64     `json:"bin"` // seconds
	Ends [ends][]int `json:"ends"`
}

func throughput(ops []*history.Op, end time.Duration) rateData {
	bin := binFor(end)
	d := rateData{Bin: bin.Seconds()}
	for i := range d.Ends {
		d.Ends[i] = make([]int, bins(end, bin))
	}
	for _, o := range ops {
		counts := d.Ends[endOf(o)]
		counts[binOf(o.Returned.Time, bin, len(counts))]++
	}
	return d
}

// binFor returns a round width of bins: no more than maxBins of them, and no
// finer than a second unless the test is short.
func binFor(end time.Duration) time.Duration {
	for decade := 100 * time.Millisecond; ; decade *= 10 {
		for _, step := range []time.Duration{1, 2, 5} {
			bin := decade * step
			if bins := end / bin; bins < fewBins || (bin >= time.Second && bins < maxBins) {
				return bin
			}
		}
	}
}

// bins returns the number of bins. A remainder of less than half a bin joins the last one.
func bins(end, bin time.Duration) int { return max(int((end+bin/2)/bin), 1) }

func binOf(at, bin time.Duration, n int) int { return min(int(max(at, 0)/bin), n-1) }

// latencyCurves returns, for each function, the latencies in milliseconds
// below which the share i/curveSteps of the served operations lies.
func latencyCurves(ops []*history.Op) map[string][]float64 {
	took := map[string][]float64{}
	for _, o := range ops {
		if o.Served() {
			took[o.Entry().F] = append(took[o.Entry().F], millis(o.Returned.Time-o.Invoked.Time))
		}
	}
	curves := map[string][]float64{}
	for f, values := range took {
		slices.Sort(values)
		for i := range curveSteps + 1 {
			rank := int(math.Ceil(float64(i) / curveSteps * float64(len(values))))
			curves[f] = append(curves[f], values[max(rank-1, 0)])
		}
	}
	return curves
}
