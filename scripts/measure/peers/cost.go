package main

import (
	"runtime"
	"syscall"
	"time"

	"maelraft/scripts/internal/stats"
)

// cost is the average cost of a commit, at all nodes together. Times are in nanoseconds.
type cost struct {
	elapsed, cpu, allocations, bytes, messages float64
}

// measure runs one round, which returns its numbers of commits and messages.
func measure(round func() (commits, messages int)) cost {
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	start, startCPU := time.Now(), cpuTime()
	commits, messages := round()
	elapsed, cpu := time.Since(start), cpuTime()-startCPU
	runtime.ReadMemStats(&after)
	n := float64(commits)
	return cost{
		elapsed:     float64(elapsed) / n,
		cpu:         float64(cpu) / n,
		allocations: float64(after.Mallocs-before.Mallocs) / n,
		bytes:       float64(after.TotalAlloc-before.TotalAlloc) / n,
		messages:    float64(messages) / n,
	}
}

// cpuTime returns the CPU time of this process, which excludes other load on the machine.
func cpuTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		panic(err) // only an invalid argument fails
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// median returns the median of each field.
func median(costs []cost) cost {
	of := func(get func(cost) float64) float64 {
		var all []float64
		for _, c := range costs {
			all = append(all, get(c))
		}
		return stats.Median(all)
	}
	return cost{
		elapsed:     of(func(c cost) float64 { return c.elapsed }),
		cpu:         of(func(c cost) float64 { return c.cpu }),
		allocations: of(func(c cost) float64 { return c.allocations }),
		bytes:       of(func(c cost) float64 { return c.bytes }),
		messages:    of(func(c cost) float64 { return c.messages }),
	}
}
