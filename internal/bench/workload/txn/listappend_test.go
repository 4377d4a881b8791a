package txn_test

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/txn"
)

func TestOfficialHistoriesOfLists(t *testing.T) {
	t.Parallel()
	create := func([]string) workload.Workload { return txn.ListAppend(txn.Defaults()) }
	benchtest.Agree(t, create, []benchtest.Official{
		{File: "txn-list-append-right.edn.gz", Verdict: checker.Valid},
		{
			File: "txn-list-append-lagging-reads.edn.gz", Verdict: checker.Invalid,
			Strict: map[string]int{isolation.ReadSkew + isolation.Realtime: 33},
		},
		{
			File: "txn-list-append-no-cas.edn.gz", Verdict: checker.Invalid,
			Strict: map[string]int{
				isolation.IncompatibleOrder: 201, isolation.LostUpdate: 11,
				isolation.DirtyWrite: 1, isolation.DirtyWrite + isolation.Realtime: 6,
				isolation.CircularFlow: 3, isolation.WriteSkew: 2,
				isolation.ReadSkew: 4, isolation.ReadSkew + isolation.Realtime: 2,
			},
		},
		{
			File: "txn-list-append-phantom.edn.gz", Verdict: checker.Unknown,
			Strict: map[string]int{isolation.Phantom: 49, isolation.Internal: 21},
		},
	})
}
