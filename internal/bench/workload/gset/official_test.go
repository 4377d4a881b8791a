package gset_test

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/gset"
)

func create([]string) workload.Workload { return gset.New(true) }

func TestOfficialHistories(t *testing.T) {
	t.Parallel()
	benchtest.Agree(t, create, []benchtest.Official{
		{
			File: "g-set-right.edn.gz", Verdict: checker.Valid,
			Figures: map[string]float64{sets.Attempts: 236, sets.StaleCount: 166, sets.MaxLatency: 6211},
		},
		{
			File: "g-set-deaf.edn.gz", Verdict: checker.Valid,
			Figures: map[string]float64{
				sets.StaleCount: 168, sets.LostCount: 0, sets.MedianLatency: 13505, sets.MaxLatency: 17970,
			},
			Strict: map[string]int{sets.Lost: 154},
		},
	})
}

func FuzzCheck(f *testing.F) {
	benchtest.Fuzz(f, create, `{"workload":"x","nodes":["n0"]}
{"index":0,"process":0,"node":"n0","type":"invoke","f":"add","value":1}
{"index":1,"process":0,"node":"n0","type":"fail","f":"add","value":1}
{"index":2,"process":0,"node":"n0","type":"invoke","f":"read","value":null,"phase":"final"}
{"index":3,"process":0,"node":"n0","type":"ok","f":"read","value":[1]}
`)
}
