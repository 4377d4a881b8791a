package kafka_test

import (
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/workload/benchtest"
)

func TestOfficialHistories(t *testing.T) {
	t.Parallel()
	lag := func(seconds float64) map[string]float64 {
		return map[string]float64{logs.WorstLag: seconds}
	}
	benchtest.Agree(t, create, []benchtest.Official{
		{File: "kafka-right-partition.edn.gz", Verdict: checker.Valid, Figures: lag(0)},
		{File: "kafka-empty-lists.edn.gz", Verdict: checker.Valid, Figures: lag(0)},
		{
			File: "kafka-no-cas.edn.gz", Verdict: checker.Invalid, Figures: lag(0),
			Found:  map[string]int{logs.InconsistentOffsets: 22, logs.LostWrite: 25, logs.Unseen: 25},
			Strict: map[string]int{logs.InconsistentOffsets: 22, logs.LostWrite: 25},
		},
		{
			File: "kafka-resends.edn.gz", Verdict: checker.Invalid, Figures: lag(0),
			Found: map[string]int{
				logs.Duplicate: 19, logs.IntNonmonotonicPoll: 80, logs.IntPollSkip: 76, logs.PollSkip: 4,
			},
			Strict: map[string]int{logs.Duplicate: 19},
		},
		{
			File: "kafka-early-offset.edn.gz", Verdict: checker.Invalid, Figures: lag(0.099466167),
			Found:  map[string]int{logs.IntPollSkip: 8, logs.PollSkip: 10},
			Strict: map[string]int{logs.IntPollSkip: 8, logs.PollSkip: 11},
		},
	})
}
