package uniqueids_test

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/uniqueids"
)

func TestOfficialHistories(t *testing.T) {
	t.Parallel()
	benchtest.Agree(t, create, []benchtest.Official{{
		File: "unique-ids-no-name.edn.gz", Verdict: checker.Invalid,
		Figures: map[string]float64{"attempted-count": 230, "acknowledged-count": 230, "duplicated-count": 59},
		Strict:  map[string]int{uniqueids.Duplicate: 59},
	}})
}

func FuzzCheck(f *testing.F) {
	benchtest.Fuzz(f, create, `{"workload":"x","nodes":["n0"]}
{"index":0,"process":0,"node":"n0","type":"invoke","f":"generate","value":null}
{"index":1,"process":0,"node":"n0","type":"ok","f":"generate","value":{"a":1}}
{"index":2,"process":0,"node":"n0","type":"invoke","f":"generate","value":null}
{"index":3,"process":0,"node":"n0","type":"ok","f":"generate","value":{"a":1}}
`)
}
