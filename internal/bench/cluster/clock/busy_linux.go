package clock

import (
	"fmt"
	"os"
)

// cpuTime returns the idle and the total time of all CPUs, in clock ticks.
func cpuTime() (idle, all uint64) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, 0
	}
	var t [8]uint64 // user, nice, system, idle, iowait, irq, softirq, steal
	_, _ = fmt.Sscanf(string(text), "cpu %d %d %d %d %d %d %d %d", &t[0], &t[1], &t[2], &t[3], &t[4], &t[5], &t[6], &t[7])
	for _, part := range t {
		all += part
	}
	return t[3] + t[4], all
}
