package load

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// slack is how late the bench may issue an operation without shifting the schedule, so that small
// delays do not lower the rate.
const slack = 20 * time.Millisecond

// thread performs one operation at a time, always at the same node.
type thread struct {
	id      int
	process int
	free    bool
	client  *client // owned by the thread's goroutine while the thread is busy
	work    chan *history.Op
	op      *history.Op // the latest operation
}

// planner picks the next thread and its operation. At least one thread must be free.
type planner interface {
	next(threads []*thread, free int) (*thread, workload.Operation)
}

// generator issues operations at random times, each on a free thread, and finally waits for those
// in flight. Its fields belong to one goroutine.
type generator struct {
	*Run
	planner planner
	gaps    *rand.Rand
	threads []*thread
	free    int
	done    chan *thread
}

func newGenerator(r *Run) *generator {
	g := &generator{
		Run: r, planner: newPlanner(r), gaps: clock.Stream(r.Seed, "gaps", ""),
		free: r.Threads, done: make(chan *thread, r.Threads),
	}
	nodes := r.cluster.Nodes()
	for id := range r.Threads {
		c := r.open(nodes[id%len(nodes)])
		g.threads = append(g.threads, &thread{
			id: id, process: c.process, free: true, client: c, work: make(chan *history.Op, 1),
		})
	}
	return g
}

// run returns when all threads have stopped.
func (g *generator) run(ctx context.Context) {
	var wg sync.WaitGroup
	for _, t := range g.threads {
		wg.Go(func() {
			for op := range t.work {
				g.await(ctx, t.client, op)
				g.done <- t
			}
		})
	}
	g.issue(ctx)
	for _, t := range g.threads {
		close(t.work)
	}
	wg.Wait()
}

// issue issues operations until a limit is reached. The intervals are uniform in [0, 2*Gap]. Time
// lost because no thread was free is not made up.
func (g *generator) issue(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	begun := time.Now()
	end := begun.Add(g.TimeLimit)
	if g.TimeLimit == 0 {
		end = begun.Add(1<<63 - 1)
	}
	due := begun
	for k := 0; g.Gap > 0 && due.Before(end) && (g.Operations == 0 || k < g.Operations); k++ {
		if !g.wait(ctx, timer, due, false) {
			return
		}
		full := g.free == 0
		if full && !g.wait(ctx, timer, end, true) {
			return
		}
		now := time.Now()
		if !now.Before(end) {
			return
		}
		if full || now.Sub(due) > slack {
			due = now
		}
		g.retireAfterKill()
		t, o := g.planner.next(g.threads, g.free)
		t.free = false
		g.free--
		t.op = g.invoke(t.client, o, history.Load)
		t.work <- t.op // the thread is free, so there is room
		due = due.Add(clock.Gap(g.gaps, g.Gap))
	}
	if g.TimeLimit > 0 {
		g.wait(ctx, timer, end, false)
	}
}

// wait collects finished threads until the deadline or, with oneIsEnough, until one is free. It
// returns false if ctx is done.
func (g *generator) wait(
	ctx context.Context, timer *time.Timer, until time.Time, oneIsEnough bool,
) bool {
	left := time.Until(until)
	if left <= 0 { // at a high rate this is the rule, and a timer would cost more than the operation
		for len(g.done) > 0 {
			g.collect(<-g.done)
		}
		return ctx.Err() == nil
	}
	timer.Reset(left)
	for {
		select {
		case t := <-g.done:
			g.collect(t)
			if oneIsEnough {
				return true
			}
		case <-timer.C:
			return ctx.Err() == nil
		case <-ctx.Done():
			return false
		}
	}
}

// collect frees a thread that has finished its operation.
func (g *generator) collect(t *thread) {
	t.free, t.process = true, t.client.process
	g.free++
	g.observe(t.op)
}

// uniformPlanner draws the operation first, and then a free thread uniformly at random.
type uniformPlanner struct {
	workload           workload.Workload
	operations, choice *rand.Rand
}

func (p uniformPlanner) next(threads []*thread, free int) (*thread, workload.Operation) {
	o := p.workload.Next(p.operations)
	return nthFree(threads, p.choice.IntN(free)), o
}

// nthFree returns the free thread with index n among the free ones, or nil if there are too few.
func nthFree(among []*thread, n int) *thread {
	for _, t := range among {
		if t.free {
			if n == 0 {
				return t
			}
			n--
		}
	}
	return nil
}

// newPlanner returns Maelstrom's round-robin planner, because comparable latency figures depend on
// it. For a Shared workload (lin-kv) that planner favors the first node, so it is used only with
// Quirks.
func newPlanner(r *Run) planner {
	choice := clock.Stream(r.Seed, "dispatch", "")
	if _, unfair := r.workload.(Shared); r.Quirks || !unfair {
		return newQuirks(r, choice)
	}
	return uniformPlanner{r.workload, clock.Stream(r.Seed, "operations", ""), choice}
}
