// Package usage reads the CPU time and the memory that a process has used. It needs Linux.
package usage

import (
	"time"

	"github.com/prometheus/procfs"
)

// CPU returns the CPU time of a process, and that of the children that it has waited for. Both are
// known only until the process itself has been waited for.
func CPU(pid int) (own, children time.Duration, err error) {
	const tick = time.Second / 100 // the unit of CPU time in /proc
	p, err := procfs.NewProc(pid)
	if err != nil {
		return 0, 0, err
	}
	s, err := p.Stat()
	return time.Duration(s.UTime+s.STime) * tick, time.Duration(s.CUTime+s.CSTime) * tick, err
}
