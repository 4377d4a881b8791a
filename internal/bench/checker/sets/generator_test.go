package sets_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
)

// elementCount is small, so that adds repeat elements.
const elementCount = 5

// run is a history of a set. Its operations are in order of invocation.
type run struct {
	history.History
	adds   []sets.Add
	reads  []sets.Read
	events int
}

func (r *run) check() checker.Result {
	return sets.Check(&r.History, "element", slices.Clone(r.adds), slices.Clone(r.reads))
}

func (r *run) String() string {
	var b strings.Builder
	line := func(o *history.Op, what ...any) {
		fmt.Fprintln(&b, o.Invoked, o.Returned, o.Node, o.Phase, o.Outcome, what, o.Untimed)
	}
	for _, a := range r.adds {
		line(a.Op, "add", a.Element)
	}
	for _, read := range r.reads {
		line(read.Op, "read", read.Elements, read.Twice, read.Foreign, read.Code)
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
			p.adds = append(p.adds, sets.Add{Op: cut(*a.Op), Element: a.Element})
		}
	}
	for _, read := range r.reads {
		if read.Invoked.Index < events {
			p.reads = append(p.reads, sets.Read{Op: cut(*read.Op), Set: read.Set})
		}
	}
	p.Notes = slices.DeleteFunc(slices.Clone(r.Notes),
		func(n history.Note) bool { return n.Index >= events })
	return p
}

// cluster simulates nodes that replicate a set, and records their run.
type cluster struct {
	run
	*rand.Rand
	untimed bool
	now     time.Duration
	stored  []int            // the elements whose adds have taken effect
	delayed []int            // those whose adds have timed out, and may still take effect
	views   map[string][]int // what each node has learned since its start
	open    []func()         // each completes an operation in progress
}

// drawRun draws a run with timeouts, failures, kills, late effects and staggered final reads. A
// node may have no final read, or several. In most runs, one result is then damaged.
func drawRun(draws *rand.Rand) *run {
	c := &cluster{Rand: draws, untimed: draws.IntN(4) == 0, views: map[string][]int{}}
	c.Nodes = []string{"n0", "n1", "n2"}[:1+c.IntN(3)]
	read := func() { c.read(history.Load) }
	final := func() { c.read(history.Final) }
	c.play(6+c.IntN(20), c.add, c.add, c.add, read, read, read, c.kill, c.applyDelayed)
	actions := []func(){final, final, final, c.applyDelayed}
	if c.IntN(8) == 0 { // another tool may mark reads as final while its load continues
		actions = append(actions, c.add, read)
	}
	c.play(c.IntN(12), actions...)
	if len(c.reads) > 0 && c.IntN(2) == 0 {
		c.damage(&c.reads[c.IntN(len(c.reads))].Set)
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
	a := sets.Add{Op: c.invoke(history.Load), Element: c.IntN(elementCount)}
	outcomes := []history.Outcome{history.OK, history.OK, history.Info, history.Info, history.Fail}
	a.Outcome = outcomes[c.IntN(len(outcomes))]
	c.adds = append(c.adds, a)
	isEarly := a.Outcome != history.Fail && c.IntN(3) == 0
	if isEarly {
		c.stored = append(c.stored, a.Element)
	}
	c.open = append(c.open, func() {
		a.Returned = c.tick()
		switch a.Outcome {
		case history.OK:
			c.stored = append(c.stored, a.Element)
		case history.Info:
			c.delayed = append(c.delayed, a.Element)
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
	c.reads = append(c.reads, sets.Read{Op: o})
	if c.IntN(10) == 0 {
		o.Outcome, o.Code = history.Fail, []history.Code{history.Timeout, history.Stopped}[c.IntN(2)]
	}
	serve := func() {
		for _, element := range c.stored {
			isKnown := slices.Contains(c.views[o.Node], element)
			if !isKnown && (phase == history.Final || c.IntN(2) == 0) {
				c.views[o.Node] = append(c.views[o.Node], element)
			}
		}
		if o.Outcome == history.OK {
			c.reads[i].Set = setOf(c.views[o.Node]...)
		}
	}
	serve()
	c.open = append(c.open, func() {
		if o.Returned = c.tick(); c.IntN(2) == 0 {
			serve()
		}
	})
}

func (c *cluster) damage(s *history.Set) {
	elements := slices.Collect(s.Elements.All())
	switch kind := c.IntN(12); {
	case kind == 0:
		s.Foreign = []string{`"1"`}
	case kind < 4 || len(elements) == 0:
		*s = setOf(append(elements, c.IntN(elementCount))...)
	default:
		i := c.IntN(len(elements))
		*s = setOf(slices.Delete(elements, i, i+1)...)
	}
}
