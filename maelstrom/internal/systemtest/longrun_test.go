//go:build unix

package systemtest

import (
	"cmp"
	"flag"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
)

// Without -short, these tests say what a node costs over time.
var (
	ops     = flag.Int("ops", 0, "operations of TestLongRun; 0 means 20000, or fewer with -short")
	entries = flag.Int("entries", 0,
		"entries missed in TestCutFollowerCatchesUp; 0 means 2000, or fewer with -short")
	pad = flag.Int("pad", 0, "bytes that each value in TestCutFollowerCatchesUp has besides")
)

// A follower that was cut off is back level within 3 s of healing, by a snapshot, while writes go
// on. In virtual time, over the real wire.
func TestCutFollowerCatchesUp(t *testing.T) {
	missed := cmp.Or(*entries, max(short.Runs(2_000), 500))
	for _, latency := range []time.Duration{10 * time.Millisecond, 50 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			every := min(missed/5, 10_000)
			c := startClusterWith(t, Options{Seed: 1, SnapshotEntries: every}, latency, three...)
			leader := c.ready()
			away := c.others(leader)[1]
			c.isolate(away, true)
			before := c.status(leader).Applied
			text := strings.Repeat("x", *pad)
			write := func(n int) {
				var boxes []pending
				for i := range n {
					boxes = append(boxes, c.start(leader, "write", fmt.Sprintf(`"key":%d,"value":"%d%s"`, i, i, text)))
				}
				for _, b := range boxes {
					if got := c.await(b, 5*time.Second); got != "write_ok" {
						t.Errorf("a write ended as %s", got)
					}
				}
			}
			const burst = 500
			for c.status(leader).Applied < before+raft.Index(missed) {
				write(burst)
			}
			lag := c.status(leader).Applied - c.status(away).Applied
			c.isolate(away, false)
			healed := time.Now()
			for c.status(away).Applied < c.status(leader).Applied {
				write(10)
				time.Sleep(time.Millisecond)
				if time.Since(healed) > 3*time.Second {
					t.Fatalf("latency %v: after %v at %d of %d", latency, time.Since(healed), c.status(away).Applied, c.status(leader).Applied)
				}
			}
			t.Logf("latency %v: %d entries behind, level %v after the cut was healed", latency, lag, time.Since(healed))
			if s := c.status(away); int(s.Snapshot) < missed/2 {
				t.Errorf("not by a snapshot: the newest is at %d", s.Snapshot)
			}
		})
	}
}

// Memory does not grow with the number of operations, and neither does what one of them costs:
// three nodes in this process over the real wire, on a small key set, with snapshots every 10,000
// entries. On virtual time, so that every request is served however busy the machine is.
func TestLongRun(t *testing.T) { synctest.Test(t, testLongRun) }

func testLongRun(t *testing.T) {
	const clients, tenths = 48, 10
	total := cmp.Or(*ops, short.Runs(20_000))
	c := startCluster(t, 0, three...)
	c.want("write_ok", "n1", "write", `"key":0,"value":0`)
	var heap [tenths]float64
	for tenth := range tenths {
		busy := processTime()
		c.runOperations(clients, tenth*total/tenths/clients, (tenth+1)*total/tenths/clients)
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		heap[tenth] = float64(m.HeapAlloc) / 1e6
		t.Logf("tenth %2d: %6.0f operations per second of CPU time, %5.1f MB of heap, snapshot at %d",
			tenth+1, float64(total/tenths)/(processTime()-busy).Seconds(),
			heap[tenth], c.status("n1").Snapshot)
	}
	// After the second tenth of a long run everything has its size. A short one shows only that
	// nothing is far out of proportion.
	if heap[tenths-1] > 2*heap[1]+20 {
		t.Errorf("the heap grew from %.1f to %.1f MB", heap[1], heap[tenths-1])
	}
}

// runOperations lets every client do the operations from a number to another, one after the other.
// Each must succeed, or be a cas that does not match.
func (c *cluster) runOperations(clients, from, to int) {
	var all sync.WaitGroup
	for client := range clients {
		all.Go(func() {
			name, node := fmt.Sprint("client", client), three[client%len(three)]
			for i := from; i < to; i++ {
				kind, members := "write", fmt.Sprintf(`,"value":%d`, i)
				switch i % 3 {
				case 1:
					kind, members = "cas", fmt.Sprintf(`,"from":%d,"to":%d`, i, i+1)
				case 2:
					kind, members = "read", ""
				}
				members = fmt.Sprintf(`"key":%d%s`, (i+client)%10, members)
				got := c.await(c.startAs(name, i+1, node, kind, members), 5*time.Second)
				if !strings.Contains(got, "_ok") && got != "22" {
					c.t.Errorf("%s of %s: %s", kind, name, got)
					return
				}
				time.Sleep(time.Millisecond) // heartbeats, too, are to be sent
			}
		})
	}
	all.Wait()
}

// processTime is how long the processors have worked for this process.
func processTime() time.Duration {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
