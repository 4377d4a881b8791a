//go:build !linux

package clock

// processorTime returns zeros: this system has no /proc/stat.
func processorTime() (idle, all uint64) { return 0, 0 }
