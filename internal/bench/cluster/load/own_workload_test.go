package load_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
)

// lookup is an operation that is no history.Refuser.
type lookup struct{ key int }

func (l *lookup) Entry() history.Entry { return history.Entry{F: "lookup", Value: &l.key} }

func (l *lookup) Invoke(ctx context.Context, c *workload.Client) error {
	return c.Call(ctx, "lookup", workload.Fields{"key": l.key}, nil)
}

type directory struct{ workload.Workload }

func (directory) Final() []workload.Operation {
	return []workload.Operation{&lookup{1}, &lookup{2}, &lookup{3}}
}

func TestOwnFinalReadsAreServedByNotFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		empty := func(string, []byte) (workload.Fields, error) {
			return nil, &workload.Refusal{Code: 20}
		}
		c := &benchtest.Cluster{Members: map[string]benchtest.Node{"n0": empty}}
		o := load.Options{Threads: 1, Patience: time.Second}
		f, err := load.New(c, directory{}, o, history.NewRecorder()).Finish(t.Context())
		if err != nil || f.Served != 3 {
			t.Errorf("%d of %d are served: %v", f.Served, f.Asked, err)
		}
	})
}
