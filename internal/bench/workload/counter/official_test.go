package counter_test

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/counter"
)

func create([]string) workload.Workload { return counter.New(false) }

func TestOfficialHistories(t *testing.T) {
	t.Parallel()
	sum := func(n float64) map[string]float64 {
		return map[string]float64{counters.LowestSum: n, counters.HighestSum: n}
	}
	benchtest.Agree(t, create, []benchtest.Official{
		{File: "g-counter-right.edn.gz", Verdict: checker.Valid, Figures: sum(676)},
		{
			File: "g-counter-no-cas.edn.gz", Verdict: checker.Invalid, Figures: sum(661),
			Strict: map[string]int{counters.Lost: 3, counters.Fell: 4},
		},
		{
			File: "g-counter-merge-adds.edn.gz", Verdict: checker.Invalid, Figures: sum(351),
			Strict: map[string]int{counters.Twice: 3, counters.Disagree: 1, counters.OutOfReach: 297},
		},
		{
			File: "pn-counter-signed-max.edn.gz", Verdict: checker.Invalid, Figures: sum(-105),
			Strict: map[string]int{counters.WrongSum: 3},
		},
	})
}

func FuzzCheck(f *testing.F) {
	benchtest.Fuzz(f, create, `{"workload":"x","nodes":["n0"]}
{"index":0,"process":0,"node":"n0","type":"invoke","f":"add","value":1}
{"index":1,"process":0,"node":"n0","type":"info","f":"add","value":1}
{"index":2,"process":0,"node":"n0","type":"invoke","f":"read","value":null,"phase":"final"}
{"index":3,"process":0,"node":"n0","type":"ok","f":"read","value":5}
`)
}
