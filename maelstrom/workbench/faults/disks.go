package faults

import (
	"math"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/internal/faultplan"
	"maelraft/maelstrom/workbench/network"
)

// disks has the data directories of the nodes. The nemesis calls it for several nodes at once.
type disks interface {
	// CutPower and Wipe need a node that has exited.
	CutPower(id string)
	Wipe(id string)
	Slow(id string, delay time.Duration)
}

// damage does to the disk of a killed node what its fault does beyond the kill.
func (n *Nemesis) damage(e *episode, id string) {
	switch e.Fault {
	case PowerCut:
		n.Disks.CutPower(id)
	case faultplan.Wipe:
		n.Disks.Wipe(id)
	}
}

// slowDisks gives each disk the longest delay of the active faults. A node is spared until it has
// answered init, because the init timeout would expire. So is a paused one, because a process
// cannot stop while it waits for a sync. A killed node keeps its delay, or else its waiting syncs
// would end just before its power is cut. The caller holds mu.
func (n *Nemesis) slowDisks() {
	if n.Disks == nil {
		return
	}
	spared := slices.Concat(n.starting, n.paused)
	for _, id := range n.Nodes {
		var delay time.Duration
		for _, e := range n.active {
			if slices.Contains(e.slowDisk, id) && !slices.Contains(spared, id) {
				delay = max(delay, e.delay)
			}
		}
		n.Disks.Slow(id, delay)
	}
}

// slowDisksAsWeather describes the slow disks for the figures. Requests may queue up behind the
// syncs, so even a short delay can make a correct node arbitrarily slow. The caller holds mu.
func (n *Nemesis) slowDisksAsWeather() network.Weather {
	const anyDelay = time.Duration(math.MaxInt64)
	w := network.Weather{SlowBy: map[string]time.Duration{}}
	for _, id := range n.victims(func(e *episode) []string { return e.slowDisk }) {
		w.SlowBy[id] = anyDelay
	}
	return w
}
