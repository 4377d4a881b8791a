package load

import (
	"context"
	"strconv"
	"sync"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// scriptLimit is how long a final script may start operations.
const scriptLimit = 10 * time.Second

// Scripted is a workload whose final operations depend on replies. Only Maelstrom's kafka is such
// a workload.
type Scripted interface {
	// FinalScript is called once for each thread, concurrently, with the history of the load. It
	// calls perform for each operation. pace waits until a random time with the given mean has
	// passed since the last operation started; if it returns false, the script must end.
	FinalScript(
		load *history.History, perform func(workload.Operation) *history.Op,
		pace func(mean time.Duration) bool,
	)
}

// runScripts runs the final script for each thread, at its node. An operation that is in flight at
// scriptLimit keeps its own timeout.
func (r *Run) runScripts(ctx context.Context, s Scripted, f *Finals) {
	load, nodes := r.History(), r.cluster.Nodes()
	limited, cancel := r.Watch.WithTimeout(ctx, scriptLimit)
	defer cancel()
	var threads sync.WaitGroup
	for id := range r.Threads {
		c := r.open(nodes[id%len(nodes)])
		draws := clock.Stream(r.Seed, "finals", strconv.Itoa(id))
		threads.Go(func() {
			var started time.Time // when the last operation started
			perform := func(o workload.Operation) *history.Op {
				started = time.Now()
				client, msgID := c.Client, c.NextID()
				op := r.perform(ctx, c, o, history.Final)
				r.countFinal(f, op, client.NextID() > msgID)
				return op
			}
			s.FinalScript(load, perform, func(mean time.Duration) bool {
				return clock.Sleep(limited, clock.Gap(draws, mean)-time.Since(started))
			})
		})
		clock.Sleep(ctx, finalStagger)
	}
	threads.Wait()
}

// countFinal adds an operation of a script to f. An operation that sent no request, such as a
// planned crash of the client, is not held against the node.
func (r *Run) countFinal(f *Finals, op *history.Op, sent bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f.Asked++
	if !sent || op.Served() {
		f.Served++
	} else {
		f.addUnserved(op)
	}
}
