package availability

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults"
)

// A drawn scenario measures its length, its rate and the interval of its faults in timeouts of its
// clients, so that each latency has about the same weight in the totals.
const (
	drawnTimeouts                    = 20 // the length
	leastRequests, mostRequests      = 5, 40
	leastInterval, longestInterval   = 1, 4
	leastLatencyMS, longestLatencyMS = 5, 1000
	// One scenario in withoutLatency has Maelstrom's default latency, which is zero.
	withoutLatency = 20
)

var (
	drawnNodes  = []int{3, 4, 5, 6, 7}
	drawnDists  = []string{network.DistConstant, network.DistUniform, network.DistExponential}
	drawnFaults = []string{faults.Partition, faults.Kill, faults.Pause, faults.Slow, faults.OneWay}
	// faultCounts has each number of simultaneous faults as often as it is drawn in ten scenarios.
	faultCounts = []int{0, 1, 1, 1, 1, 2, 2, 2, 3, 3}
)

// draw returns the scenario of a seed. The same seed fixes its requests, delays and faults.
func draw(seed uint64) scenario {
	r := rand.New(rand.NewPCG(seed, 0))
	s := scenario{nodes: oneOf(r, drawnNodes), dist: oneOf(r, drawnDists)}
	if r.IntN(withoutLatency) > 0 {
		s.latency = time.Duration(logUniform(r, leastLatencyMS, longestLatencyMS)) * ms
	}
	s.timeout = s.withDefaults().timeout
	s.duration = drawnTimeouts * s.timeout
	s.rate = logUniform(r, leastRequests, mostRequests) / s.timeout.Seconds()
	interval := logUniform(r, leastInterval, longestInterval) * float64(s.timeout)
	s.interval = time.Duration(interval).Round(100 * ms)

	count := oneOf(r, faultCounts)
	for _, i := range r.Perm(len(drawnFaults))[:count] {
		s.nemesis = append(s.nemesis, drawnFaults[i])
	}
	slices.Sort(s.nemesis)
	s.quirks = !s.hasKills()

	s.about = "no fault"
	if count > 0 {
		s.about = fmt.Sprintf("%s every %v", strings.Join(s.nemesis, "+"), s.interval)
	}
	s.about += fmt.Sprintf(", %.1f requests/s", s.rate)
	return s
}

func oneOf[T any](r *rand.Rand, values []T) T { return values[r.IntN(len(values))] }

// logUniform draws a number between two others. Each order of magnitude is equally likely.
func logUniform(r *rand.Rand, least, most float64) float64 {
	return least * math.Pow(most/least, r.Float64())
}
