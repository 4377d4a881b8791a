package usage

import (
	"os"
	"syscall"
)

// PeakMemory returns the most resident bytes that a process, or else its largest child, has had.
func PeakMemory(s *os.ProcessState) float64 {
	return float64(s.SysUsage().(*syscall.Rusage).Maxrss) * 1024
}
