package faults

import (
	"slices"

	"maelraft/internal/bench/faults/faultplan"
)

// A random kill may spare each node that has the data, or come before the first write, and so test
// nothing of the storage. This file kills all nodes between the load and the final operations,
// where it delays no request.

// LastKill returns the line that must follow the random faults, unless the load has ended in such a
// fault. It is a power cut if the test has those. ok is false if no line is needed.
func (n *Nemesis) LastKill(drawn []string) (_ faultplan.Line, ok bool) {
	fault := Kill
	if slices.Contains(drawn, PowerCut) {
		fault = PowerCut
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	hitsAll := func(e *episode) bool { return e.Fault == fault && len(e.Killed) == len(n.Nodes) }
	if !slices.Contains(drawn, fault) || slices.ContainsFunc(n.active, hitsAll) {
		return faultplan.Line{}, false
	}
	return faultplan.KillOfAll(fault), true
}

// KillAll plays a line that starts after the load. Heal restarts the nodes.
func (n *Nemesis) KillAll(l faultplan.Line) { n.killNow(l, n.Nodes) }
