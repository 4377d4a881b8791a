package faults

import (
	"slices"

	"maelraft/internal/bench/faults/faultplan"
)

// This file finds the faults that a test has asked for, and that have not happened.

// Obstacle is why a fault has not happened.
type Obstacle int

// The obstacles.
const (
	NoTime    Obstacle = iota // the load has ended first
	NoLeader                  // the fault is meant for the leader, and none was known
	NoLink                    // one side of the fault has no node
	NodesDown                 // the nodes of a pause were killed or starting
	NoChange                  // the cluster has made none of the changes of members
)

// Request is a name in --nemesis, or a line of a plan.
type Request struct {
	Fault string
	Line  int // of the plan, or 0 if the fault is drawn
}

// Miss is a request for which no fault has happened.
type Miss struct {
	Request
	Obstacle Obstacle
}

func (e *episode) request() Request { return Request{e.Fault, e.line} }

// obstacle returns why an attempt at a fault is not the fault that was asked for. isMissed is
// false if it is that fault.
func (e *episode) obstacle() (_ Obstacle, isMissed bool) {
	switch {
	case e.isEmpty():
		return NoLink, true
	case e.lacksLeader:
		return NoLeader, true
	case !e.recorded && len(e.Paused) > 0:
		return NodesDown, true
	}
	return NoTime, !e.recorded
}

// skip gives up a fault for which no leader is known.
func (n *Nemesis) skip(e *episode) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.attempts = append(n.attempts, e)
}

// Missed returns the drawn faults and the lines of the plan that have not happened once. It leaves
// Members to [Membership.Missed]. Call it after Run and Play have returned.
func (n *Nemesis) Missed(drawn []string, plan faultplan.Plan) (missed []Miss) {
	var requests []Request
	for _, name := range without(drawn, Members) {
		requests = append(requests, Request{Fault: name})
	}
	for _, l := range plan {
		requests = append(requests, Request{l.Fault, l.Number})
	}
	happened, obstacles := map[Request]bool{}, map[Request]Obstacle{}
	for _, e := range n.attempts {
		if why, isMissed := e.obstacle(); isMissed {
			obstacles[e.request()] = why
		} else {
			happened[e.request()] = true
		}
	}
	for _, r := range requests {
		if !happened[r] {
			missed = append(missed, Miss{r, obstacles[r]})
		}
	}
	return missed
}

// Missed returns the request for changes of members, unless the cluster has made one. Call it after
// Run has returned.
func (m *Membership) Missed() []Miss {
	request := Request{Fault: Members}
	switch {
	case len(m.Calls) == 0:
		return []Miss{{request, NoTime}}
	case !slices.ContainsFunc(m.Calls, m.showsChange):
		return []Miss{{request, NoChange}}
	}
	return nil
}
