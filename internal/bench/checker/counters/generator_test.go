package counters_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/history"
)

// run is a history of a counter. Its operations are in order of invocation.
type run struct {
	history.History
	adds   []counters.Add
	reads  []counters.Read
	events int
}

func (r *run) check() checker.Result {
	return counters.Check(&r.History, slices.Clone(r.adds), slices.Clone(r.reads))
}

func (r *run) String() string {
	var b strings.Builder
	line := func(o *history.Op, what ...any) {
		fmt.Fprintln(&b, o.Invoked, o.Returned, o.Node, o.Phase, o.Outcome, what, o.Untimed)
	}
	for _, a := range r.adds {
		line(a.Op, "add", a.Delta)
	}
	for _, read := range r.reads {
		line(read.Op, "read", read.Value, read.Code)
	}
	for _, n := range r.Notes {
		fmt.Fprintln(&b, n.Moment, n.F, string(n.Value))
	}
	return b.String() + r.Incomplete
}

// prefix returns the first events of a run, as the reader returns a file that is cut off.
func (r *run) prefix(events int) *run {
	p := &run{events: events}
	p.Header, p.Incomplete = r.Header, "cut off"
	cut := func(o history.Op) *history.Op {
		if o.Returned.Index >= events {
			o.Outcome, o.Code, o.Returned.Index = history.Info, 0, events
		}
		return &o
	}
	for _, a := range r.adds {
		if a.Invoked.Index < events {
			p.adds = append(p.adds, counters.Add{Op: cut(*a.Op), Delta: a.Delta})
		}
	}
	for _, read := range r.reads {
		if read.Invoked.Index < events {
			p.reads = append(p.reads, counters.Read{Op: cut(*read.Op), Value: read.Value})
		}
	}
	p.Notes = slices.DeleteFunc(slices.Clone(r.Notes),
		func(n history.Note) bool { return n.Index >= events })
	return p
}

// cluster simulates nodes that replicate a counter, and records their run.
type cluster struct {
	run
	*rand.Rand
	untimed bool
	now     time.Duration
	lowest  int              // the lowest delta
	stored  []int            // the indexes of the adds that have taken effect
	delayed []int            // those of the adds that have timed out, and may still take effect
	views   map[string][]int // those that each node has learned since its start
	open    []func()         // each completes an operation in progress
}

// drawRun draws a run of a g-counter or a pn-counter with timeouts, failures, kills, late effects
// and staggered final reads. A node may have no final read, or several. In most runs, results are
// then damaged.
func drawRun(draws *rand.Rand) *run {
	c := &cluster{Rand: draws, untimed: draws.IntN(4) == 0, views: map[string][]int{}}
	c.Nodes, c.lowest = []string{"n0", "n1", "n2"}[:1+c.IntN(3)], -4*c.IntN(2)
	read := func() { c.read(history.Load) }
	final := func() { c.read(history.Final) }
	c.play(4+c.IntN(12), c.add, c.add, c.add, read, read, read, c.kill, c.applyDelayed)
	actions := []func(){final, final, final, c.applyDelayed}
	if c.IntN(8) == 0 { // another tool may mark only some of its last reads as final
		actions = append(actions, read)
	}
	c.play(c.IntN(10), actions...)
	if len(c.reads) > 0 && c.IntN(3) > 0 {
		c.damage()
	}
	return &c.run
}

// play takes random steps, and then completes all operations.
func (c *cluster) play(steps int, actions ...func()) {
	for ; steps > 0 || len(c.open) > 0; steps-- {
		if len(c.open) == 0 || steps > 0 && c.IntN(2) == 0 {
			actions[c.IntN(len(actions))]()
			continue
		}
		i := c.IntN(len(c.open))
		c.open[i]()
		c.open = slices.Delete(c.open, i, i+1)
	}
}

func (c *cluster) tick() history.Moment {
	if !c.untimed {
		c.now += []time.Duration{1, 1, 50, 50, 1000}[c.IntN(5)] * time.Millisecond
	}
	c.events++
	return history.Moment{Index: c.events - 1, Time: c.now}
}

func (c *cluster) invoke(phase history.Phase) *history.Op {
	return &history.Op{
		Node: c.Nodes[c.IntN(len(c.Nodes))], Phase: phase, Outcome: history.OK,
		Invoked: c.tick(), Untimed: c.untimed,
	}
}

func (c *cluster) add() {
	a, i := counters.Add{Op: c.invoke(history.Load), Delta: c.lowest + c.IntN(5-c.lowest)}, len(c.adds)
	outcomes := []history.Outcome{history.OK, history.OK, history.Info, history.Info, history.Fail}
	a.Outcome = outcomes[c.IntN(len(outcomes))]
	c.adds = append(c.adds, a)
	isEarly := a.Outcome != history.Fail && c.IntN(3) == 0
	if isEarly {
		c.stored = append(c.stored, i)
	}
	c.open = append(c.open, func() {
		a.Returned = c.tick()
		switch a.Outcome {
		case history.OK:
			c.stored = append(c.stored, i)
		case history.Info:
			c.delayed = append(c.delayed, i)
		}
	})
}

func (c *cluster) applyDelayed() {
	if len(c.delayed) > 0 {
		c.stored, c.delayed = append(c.stored, c.delayed[0]), c.delayed[1:]
	}
}

func (c *cluster) kill() {
	node := c.Nodes[c.IntN(len(c.Nodes))]
	c.views[node] = nil
	c.Notes = append(c.Notes, history.Note{
		Moment: c.tick(), F: "start-kill", Value: []byte(`{"nodes":["` + node + `"]}`),
	})
}

// read invokes a read, which the node serves at once or just before it returns.
func (c *cluster) read(phase history.Phase) {
	o, i := c.invoke(phase), len(c.reads)
	c.reads = append(c.reads, counters.Read{Op: o})
	if c.IntN(10) == 0 {
		o.Outcome, o.Code = history.Fail, []history.Code{history.Timeout, history.Stopped}[c.IntN(2)]
	}
	serve := func() {
		for _, add := range c.stored {
			isKnown := slices.Contains(c.views[o.Node], add)
			if !isKnown && (phase == history.Final || c.IntN(2) == 0) {
				c.views[o.Node] = append(c.views[o.Node], add)
			}
		}
		c.reads[i].Value = 0
		for _, add := range c.views[o.Node] {
			c.reads[i].Value += c.adds[add].Delta
		}
	}
	serve()
	c.open = append(c.open, func() {
		if o.Returned = c.tick(); c.IntN(2) == 0 {
			serve()
		}
	})
}

// damage changes one read, or all from one on, by a small number or by the delta of an add.
func (c *cluster) damage() {
	change := 1 + c.IntN(2)
	if len(c.adds) > 0 && c.IntN(4) > 0 {
		change = c.adds[c.IntN(len(c.adds))].Delta
	}
	if c.IntN(3) > 0 {
		change = -change
	}
	reads := c.reads[c.IntN(len(c.reads)):]
	if c.IntN(3) > 0 {
		reads = reads[:1]
	}
	for i := range reads {
		reads[i].Value += change
	}
}
