package driver_test

import (
	"context"
	"errors"
	"sync"
	"testing"

	"maelraft/raft"
)

// mirror answers a command with itself, and a query with its negative.
type mirror struct{ counter }

func (*mirror) Apply(_ raft.Index, n int) int { return n }
func (*mirror) Query(n int) int               { return -n }

// Apply, Read and Change reuse their requests. Each call must get its own result, also while other
// callers give up requests that the node still holds.
func TestReusedRequestsKeepNothing(t *testing.T) {
	d := startMachine(t, &mirror{}, options{Settings: alone})
	var callers sync.WaitGroup
	for caller := range 8 {
		callers.Go(func() {
			for i := 1; i <= 200; i++ {
				n := 1000*caller + i
				ctx, cancel := context.WithCancel(t.Context())
				if i%3 == 0 {
					go cancel()
				}
				checkCall(t, ctx, d.Apply, n, n)
				checkCall(t, ctx, d.Read, n, -n)
				cancel()
				if i%50 == 0 { // it succeeds, because this node leads already
					_ = d.Change(t.Context(), raft.Change{Kind: raft.Lead, Nodes: alone.Members})
				}
			}
		})
	}
	callers.Wait()
}

func checkCall(
	t *testing.T, ctx context.Context, call func(context.Context, int) (int, error), n, want int,
) {
	got, err := call(ctx, n)
	if wasCanceled := ctx.Err() != nil && errors.Is(err, context.Canceled); wasCanceled {
		return
	}
	if got != want || err != nil {
		t.Errorf("got %d, %v, want %d", got, err, want)
	}
}
