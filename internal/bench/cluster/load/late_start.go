package load

import (
	"context"
	"slices"
	"time"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// A load may end before the first election. Its history then looks like that of a cluster which
// refuses forever. This file tells the two apart, by asking for a while longer.

// FirstElection is how long a correct cluster may take to elect its first leader.
const FirstElection = 5 * time.Second

// WasRefused reports whether the nodes have served nothing, and have sent error 11.
func (r *Run) WasRefused() bool {
	ops := r.History().Ops
	isRefused := func(o *history.Op) bool { return o.Code == history.Unavailable }
	return slices.ContainsFunc(ops, isRefused) && !slices.ContainsFunc(ops, (*history.Op).Served)
}

// AwaitService heals all faults, and repeats a read at each node until one serves it or
// FirstElection has passed. The reads are final operations, but none has to be served.
func (r *Run) AwaitService(ctx context.Context, newRead func() workload.Operation) error {
	return r.phase(ctx, func(ctx context.Context) {
		r.heal(ctx)
		r.untilServed(ctx, history.Final, newRead, FirstElection, finalStagger)
	})
}
