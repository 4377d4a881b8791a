package series

import (
	"path/filepath"
	"time"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/diagnosis"
	"maelraft/internal/bench/store"
)

// latencyTarget returns the target for a quantile of the latencies, which the checker calls figure.
func latencyTarget(quantile, figure string) target {
	return target{
		name: quantile + " latency until all nodes have a message", unit: " ms",
		figure: checked(figure), latency: figure,
	}
}

// adviseOnLatency returns the advice for the missed latency targets of a challenge, or "".
func (s score) adviseOnLatency() string {
	r := s.results[0]
	var missed []diagnosis.LatencyTarget
	for _, t := range s.targets {
		if t.latency != "" && accepted(r) && !s.compare(t).Passed {
			below := time.Duration(t.below) * time.Millisecond
			missed = append(missed, diagnosis.LatencyTarget{Figure: t.latency, Below: below})
		}
	}
	if len(missed) == 0 || r.Test.Nodes.Cluster != nil { // its journal lacks the nodes' messages
		return ""
	}
	h, _, err := check.Read(filepath.Join(r.Store, store.HistoryFile))
	if err != nil {
		return "" // the test has already warned that it could not store its history
	}
	return diagnosis.AdviseOnLatency(r.Store, h, r.Test.Faults.Delay, missed)
}
