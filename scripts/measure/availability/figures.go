package availability

import (
	"math"
	"strconv"

	"maelraft/scripts/internal/stats"
)

// figure reduces the outcomes of one node, for all seeds, to a number. Lower is better.
type figure struct {
	name     string
	decimals int
	exact    func([]outcome) float64
}

var (
	missed = figure{"missed, %", 2, ratio(func(o outcome) (int, int) {
		return 100 * o.missed, o.due
	})}
	messages  = figure{"messages", 1, ratio(func(o outcome) (int, int) { return o.messages, o.served })}
	bodyBytes = figure{"bytes", 0, ratio(func(o outcome) (int, int) { return o.bytes, o.served })}

	readMedian       = figure{"read, median, ms", 0, quantile(reads, 0.5)}
	readP99          = figure{"read, p99, ms", 0, quantile(reads, 0.99)}
	writeMedian      = figure{"write, median, ms", 0, quantile(writes, 0.5)}
	writeP99         = figure{"write, p99, ms", 0, quantile(writes, 0.99)}
	firstWrite       = figure{"first write, median, ms", 0, quantile(firstWrites, 0.5)}
	latestFirstWrite = figure{"first write, latest, ms", 0, quantile(firstWrites, 1)}
	failover         = figure{"failover, median, ms", 0, firstWrite.exact}
	longestFailover  = figure{"failover, longest, ms", 0, latestFirstWrite.exact}
	longestGap       = figure{"longest gap, ms", 0, quantile(gaps, 1)}
)

func reads(o outcome) []float64       { return o.reads }
func writes(o outcome) []float64      { return o.writes }
func firstWrites(o outcome) []float64 { return []float64{o.firstWrite} }
func gaps(o outcome) []float64        { return []float64{o.longestGap} }

// ratio divides two sums over all seeds.
func ratio(terms func(outcome) (dividend, divisor int)) func([]outcome) float64 {
	return func(all []outcome) float64 {
		var dividend, divisor int
		for _, o := range all {
			a, b := terms(o)
			dividend, divisor = dividend+a, divisor+b
		}
		if divisor == 0 {
			return never
		}
		return float64(dividend) / float64(divisor)
	}
}

// quantile takes the values of all seeds together. A median of each seed's quantile would hide a
// fault that only some seeds show.
func quantile(values func(outcome) []float64, q float64) func([]outcome) float64 {
	return func(all []outcome) float64 {
		var pool []float64
		for _, o := range all {
			pool = append(pool, values(o)...)
		}
		switch {
		case len(pool) == 0:
			return never
		case q == 0.5: // the nearest rank would favor the better half of the seeds
			return stats.Median(pool)
		default:
			return stats.Quantile(pool, q)
		}
	}
}

// of returns the figure as the tables show it, so that a comparison agrees with the numbers.
func (f figure) of(all []outcome) float64 {
	scale := math.Pow10(f.decimals)
	return math.Round(f.exact(all)*scale) / scale
}

func (f figure) format(all []outcome) string {
	if x := f.of(all); x != never {
		return strconv.FormatFloat(x, 'f', f.decimals, 64)
	}
	return "none"
}
