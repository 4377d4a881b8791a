package options

import (
	"math/rand/v2"
	"slices"
	"testing"

	"maelraft/internal/bench/history"
)

func TestOnlyLinKVIsServedByErrors(t *testing.T) {
	t.Parallel()
	for _, name := range Workloads {
		if name == LinKV {
			continue
		}
		w := plain().With(Flags{Workload: name}).newWorkload(1)
		all, random := w.Setup(), rand.New(rand.NewPCG(1, 1))
		for range 2000 {
			all = append(all, w.Next(random))
		}
		for _, o := range slices.Concat(all, w.Final()) {
			op := history.Op{Operation: o, Outcome: history.Fail, Code: history.NotFound}
			if op.Served() {
				t.Fatalf("%s: %T is served by error 20", name, o)
			}
		}
	}
}
