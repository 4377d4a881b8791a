// Package memory fits the garbage collector to the memory that the process may use.
package memory

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// Limit configures the garbage collector of the process, except for what the environment
// sets. By default the heap grows to twice the live data, and a container with less memory kills the
// node. The limit is soft: live data may exceed it.
var Limit = sync.OnceFunc(func() {
	available, err := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
	if os.Getenv("GOMEMLIMIT") == "" && err == nil {
		debug.SetMemoryLimit(int64(available / 10 * 9))
	}
	if os.Getenv("GOGC") == "" {
		paceCollector(struct{}{})
	}
})

// paceCollector sets the collector's percentage, now and after each collection.
func paceCollector(struct{}) {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	metrics.Read(samples)
	debug.SetGCPercent(garbagePercent(samples[0].Value.Uint64(), samples[1].Value.Uint64()))
	runtime.AddCleanup(new(*byte), paceCollector, struct{}{}) // runs when the object is collected
}

// garbagePercent returns by how many percent the heap may grow before the next collection. The work
// of a collection depends on the bytes that hold pointers, not on all live bytes. So a large state
// with few pointers, like that of kv, can be collected early at little cost.
func garbagePercent(live, withPointers uint64) int {
	const (
		least       = 32 << 20 // bytes, so that a small heap is not collected all the time
		mostPercent = 400      // Go multiplies its smallest heap, 4 MiB, by the percentage too
	)
	garbage := max(least, withPointers, live/8)
	return int(min(100*garbage/max(live, 1), mostPercent))
}
