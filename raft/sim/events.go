package sim

import (
	"container/heap"
	"runtime/debug"
	"time"
)

const forever = time.Duration(1<<63 - 1)

// maxEventsPerInstant limits the events at one virtual time. A node in a livelock would otherwise
// exhaust memory.
const maxEventsPerInstant = 100_000

// event is a function scheduled for a virtual time. Events with equal times run in the order in
// which they were scheduled.
type event struct {
	at  time.Duration
	seq int
	do  func()
}

type events []event

func (e events) Len() int { return len(e) }
func (e events) Less(i, j int) bool {
	if e[i].at != e[j].at {
		return e[i].at < e[j].at
	}
	return e[i].seq < e[j].seq
}
func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)   { *e = append(*e, x.(event)) }
func (e *events) Pop() any {
	last := (*e)[len(*e)-1]
	*e = (*e)[:len(*e)-1]
	return last
}

func (c *Cluster[C, R]) at(t time.Duration, do func()) {
	c.known.scheduled++
	heap.Push(&c.events, event{t, c.known.scheduled, do})
}

// After schedules f to run as a separate event after the delay d.
func (c *Cluster[C, R]) After(d time.Duration, f func()) { c.at(c.now+d, f) }

// Run advances virtual time by d. It returns the first violation, if any.
func (c *Cluster[C, R]) Run(d time.Duration) error {
	if c.turns > 0 {
		c.Violate("no Run in a callback", "a node waits for this callback to return; "+
			"use After for what should happen later")
		return c.Err()
	}
	end := c.now + d
	for c.violation == nil && len(c.events) > 0 && c.events[0].at <= end {
		e := heap.Pop(&c.events).(event)
		if e.at > c.now {
			c.eventsNow = 0
		}
		c.now = e.at
		c.countEvent()
		c.guard(e.do)
	}
	c.now = end
	return c.Err()
}

func (c *Cluster[C, R]) countEvent() {
	if c.eventsNow++; c.eventsNow > maxEventsPerInstant {
		c.Violate("nodes come to rest", "%d events without virtual time advancing", c.eventsNow)
	}
}

// guard turns a panic into a violation, which can be replayed and shrunk like any other.
func (c *Cluster[C, R]) guard(do func()) {
	defer func() {
		if p := recover(); p != nil {
			c.Violate("no panic", "%v\n%s", p, debug.Stack())
		}
	}()
	do()
}

// RunUntil advances virtual time until the condition holds, but at most by limit. It reports
// whether the condition was met.
func (c *Cluster[C, R]) RunUntil(limit time.Duration, condition func() bool) bool {
	for end := c.now + limit; !condition(); {
		if c.violation != nil || len(c.events) == 0 || c.events[0].at > end {
			return false
		}
		if err := c.Run(c.events[0].at - c.now); err != nil {
			return false
		}
	}
	return true
}
