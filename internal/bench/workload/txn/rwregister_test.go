package txn_test

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/txn"
)

func TestOfficialHistoriesOfRegisters(t *testing.T) {
	t.Parallel()
	o := txn.Defaults()
	o.Models = []isolation.Model{isolation.ReadCommitted}
	create := func([]string) workload.Workload { return txn.RWRegister(o) }
	benchtest.Agree(t, create, []benchtest.Official{
		{File: "txn-rw-register-gossip.edn.gz", Verdict: checker.Valid},
		{
			File: "txn-rw-register-one-by-one.edn.gz", Verdict: checker.Invalid,
			Found: map[string]int{isolation.IntermediateRead: 52, isolation.CircularFlow: 3},
			Strict: map[string]int{
				isolation.IntermediateRead: 52, isolation.CircularFlow: 5, isolation.Internal: 47,
			},
		},
		{
			File: "txn-rw-register-parrot.edn.gz", Verdict: checker.Valid,
			Strict: map[string]int{isolation.Internal: 118},
		},
	})
}
