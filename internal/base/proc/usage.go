package proc

import "time"

// memoryMaxAge is how old a figure of memory may be. A test polls it for all nodes.
const memoryMaxAge = 500 * time.Millisecond

// Memory returns the resident bytes of the node's processes, or 0 if they are unknown.
func (p *Process) Memory() (sum int64) {
	for _, e := range p.members(min(memoryMaxAge, time.Since(p.started))) {
		sum += e.memory
	}
	return sum
}

// ProcessorTime returns the CPU time of the node's processes, or 0 if it is unknown.
func (p *Process) ProcessorTime() (sum time.Duration) {
	for _, e := range p.members(0) {
		sum += e.cpu
	}
	return max(sum, time.Duration(p.spentAtExit.Load())) // a crashed process is no longer listed
}

// members lists the node's processes as they were at most maxAge ago.
func (p *Process) members(maxAge time.Duration) []entry {
	if p.killed.Load() {
		return nil
	}
	listing, _ := p.table.list(time.Now().Add(-maxAge)) // without one, the figures are unknown
	return p.family.members(listing)
}
