package oracletest

import (
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/internal/bench/history"
)

// Cluster simulates nodes that replicate a counter or a set, and records their run. That has
// timeouts, failures, kills, late effects and staggered final reads. A node may have no final read,
// or several.
type Cluster[R any] struct {
	Run[R]
	*rand.Rand
	// DrawValue draws the value of an add.
	DrawValue func() int
	// Merge returns the result of a read that includes the adds of these values.
	Merge func(values ...int) R
	// IsSet makes a node ignore an add if it has learned another of the same value.
	IsSet bool

	untimed bool
	now     time.Duration
	stored  []Add            // the adds that have taken effect
	delayed []Add            // those that have timed out, and may still take effect
	views   map[string][]Add // those that each node has learned since its start
	open    []func()         // each completes an operation in progress
}

// NewCluster returns one to three nodes. The caller must set DrawValue and Merge.
func NewCluster[R any](draws *rand.Rand) *Cluster[R] {
	c := &Cluster[R]{Rand: draws, untimed: draws.IntN(4) == 0, views: map[string][]Add{}}
	c.Nodes = []string{"n0", "n1", "n2"}[:1+c.IntN(3)]
	return c
}

// Load plays the steps before the final reads.
func (c *Cluster[R]) Load(steps int) {
	c.play(steps, c.Add, c.Add, c.Add, c.Read, c.Read, c.Read, c.kill, c.applyDelayed)
}

// Finish plays fewer than limit steps with final reads. One run in eight has the rare actions among
// them, because another tool may mark reads as final while its load continues.
func (c *Cluster[R]) Finish(limit int, rare ...func()) {
	final := func() { c.read(history.Final) }
	actions := []func(){final, final, final, c.applyDelayed}
	if c.IntN(8) == 0 {
		actions = append(actions, rare...)
	}
	c.play(c.IntN(limit), actions...)
}

// play takes random steps, and then completes all operations.
func (c *Cluster[R]) play(steps int, actions ...func()) {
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

func (c *Cluster[R]) tick() history.Moment {
	if !c.untimed {
		c.now += []time.Duration{1, 1, 50, 50, 1000}[c.IntN(5)] * time.Millisecond
	}
	c.Events++
	return history.Moment{Index: c.Events - 1, Time: c.now}
}

func (c *Cluster[R]) invoke(phase history.Phase) *history.Op {
	return &history.Op{
		Node: c.Nodes[c.IntN(len(c.Nodes))], Phase: phase, Outcome: history.OK,
		Invoked: c.tick(), Untimed: c.untimed,
	}
}

// Add invokes an add.
func (c *Cluster[R]) Add() {
	a := Add{c.invoke(history.Load), c.DrawValue()}
	outcomes := []history.Outcome{history.OK, history.OK, history.Info, history.Info, history.Fail}
	a.Outcome = outcomes[c.IntN(len(outcomes))]
	c.Adds = append(c.Adds, a)
	isEarly := a.Outcome != history.Fail && c.IntN(3) == 0
	if isEarly {
		c.stored = append(c.stored, a)
	}
	c.open = append(c.open, func() {
		a.Returned = c.tick()
		switch a.Outcome {
		case history.OK:
			c.stored = append(c.stored, a)
		case history.Info:
			c.delayed = append(c.delayed, a)
		}
	})
}

func (c *Cluster[R]) applyDelayed() {
	if len(c.delayed) > 0 {
		c.stored, c.delayed = append(c.stored, c.delayed[0]), c.delayed[1:]
	}
}

func (c *Cluster[R]) kill() {
	node := c.Nodes[c.IntN(len(c.Nodes))]
	c.views[node] = nil
	c.Notes = append(c.Notes, history.Note{
		Moment: c.tick(), F: "start-kill", Value: []byte(`{"nodes":["` + node + `"]}`),
	})
}

// Read invokes a read that is not final.
func (c *Cluster[R]) Read() { c.read(history.Load) }

// read invokes a read, which the node serves at once or just before it returns.
func (c *Cluster[R]) read(phase history.Phase) {
	o, i := c.invoke(phase), len(c.Reads)
	c.Reads = append(c.Reads, Read[R]{Op: o})
	if c.IntN(10) == 0 {
		o.Outcome = history.Fail
		o.Code = []history.Code{history.Timeout, history.Stopped}[c.IntN(2)]
	}
	c.Reads[i].Value = c.serve(o)
	c.open = append(c.open, func() {
		o.Returned = c.tick()
		if c.IntN(2) == 0 {
			c.Reads[i].Value = c.serve(o)
		}
	})
}

// serve lets the node of a read learn some of the stored adds, or all for a final read.
func (c *Cluster[R]) serve(read *history.Op) R {
	view := c.views[read.Node]
	for _, a := range c.stored {
		isKnown := slices.ContainsFunc(view, func(known Add) bool {
			return known == a || c.IsSet && known.Value == a.Value
		})
		if !isKnown && (read.Phase == history.Final || c.IntN(2) == 0) {
			view = append(view, a)
		}
	}
	c.views[read.Node] = view
	values := make([]int, len(view))
	for i, a := range view {
		values[i] = a.Value
	}
	return c.Merge(values...)
}
