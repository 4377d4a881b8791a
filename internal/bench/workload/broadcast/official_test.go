package broadcast_test

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/broadcast"
)

func create(nodes []string) workload.Workload { return broadcast.New(nodes, "grid") }

func TestOfficialHistories(t *testing.T) {
	t.Parallel()
	benchtest.Agree(t, create, []benchtest.Official{
		{
			File: "broadcast-right-3c.edn.gz", Verdict: checker.Valid,
			Figures: map[string]float64{
				sets.Attempts: 107, sets.StableCount: 107, sets.StaleCount: 94,
				sets.MedianLatency: 2162, "stable-latency 0.95": 4656, sets.MaxLatency: 5218,
				sets.ReadDensity: 2.1,
			},
		},
		{
			File: "broadcast-once.edn.gz", Verdict: checker.Invalid,
			Figures: map[string]float64{
				sets.LostCount: 14, sets.StableCount: 86, sets.StaleCount: 46, sets.MedianLatency: 12,
			},
			Strict: map[string]int{sets.Lost: 43},
		},
		{
			File: "broadcast-twice.edn.gz", Verdict: checker.Valid,
			Figures: map[string]float64{sets.StaleCount: 28, "stable-latency 0.95": 71, sets.MaxLatency: 81},
			Strict:  map[string]int{sets.Duplicate: 198},
		},
		{
			File: "broadcast-sentinel.edn.gz", Verdict: checker.Valid,
			Figures: map[string]float64{sets.Attempts: 65, sets.StaleCount: 9, sets.MaxLatency: 94},
			Strict:  map[string]int{sets.Phantom: 5},
		},
	})
}

func FuzzCheck(f *testing.F) {
	benchtest.Fuzz(f, create, `{"workload":"x","nodes":["n0"]}
{"index":0,"process":0,"node":"n0","type":"invoke","f":"broadcast","value":1}
{"index":1,"process":0,"node":"n0","type":"ok","f":"broadcast","value":1}
{"index":2,"process":0,"node":"n0","type":"invoke","f":"read","value":null,"phase":"final"}
{"index":3,"process":0,"node":"n0","type":"ok","f":"read","value":[[1,4],7,1,["a"]]}
`)
}
