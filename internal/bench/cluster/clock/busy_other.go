//go:build !linux

package clock

// cpuTime returns zeros: this system has no /proc/stat.
func cpuTime() (idle, all uint64) { return 0, 0 }
