// Command peers compares the cost of a commit in maelraft's Raft core and in etcd/raft. Each
// cluster has three nodes in memory on one goroutine, and messages arrive instantly and in order.
// It therefore measures only the cores and the loops that their users must write.
//
//	go run -C scripts/peers .
//
// A commit lasts from the proposal until the leader has applied the command and no message is in
// flight. In a burst of B, the leader receives B proposals before it sends anything. Both systems
// take a snapshot every 10,000 entries and keep 1,000. Rounds alternate between the systems, so
// that machine load affects both alike. Times are CPU times, and the ratio is that of the medians.
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"syscall"
	"time"
)

var (
	rounds  = flag.Int("rounds", 15, "rounds per system")
	commits = flag.Int("commits", 20_000, "commits in a round")
	payload = flag.Int("payload", 64, "bytes of a command")
)

// The snapshot interval, and how much of the log is kept after a snapshot.
const (
	snapshotEntries = 10_000
	trailingEntries = 1_000
	trailingBytes   = trailingEntries * 128
)

// cluster is three nodes, one of which leads.
type cluster interface {
	// commit proposes burst commands at the leader and runs until no message is in flight. It
	// returns the number of messages.
	commit(burst int, command []byte) (messages int)
	// executed returns the number of commands that each node has applied.
	executed() []int
}

// cost is the average cost of a commit.
type cost struct {
	nanoseconds, allocations, bytes, messages float64
}

func main() {
	flag.Parse()
	runtime.GOMAXPROCS(1)
	fmt.Printf("Three nodes in memory, one CPU, %d bytes a command, medians of %d rounds of %d commits each; %s.\n\n", *payload, *rounds, *commits, runtime.Version())
	fmt.Println("| burst | core | ns per commit | allocations | bytes allocated | messages | time, ours / etcd |")
	fmt.Println("|---|---|---|---|---|---|---|")
	for _, burst := range []int{1, 16, 256} {
		if err := compare(burst); err != nil {
			fmt.Fprintln(os.Stderr, "peers:", err)
			os.Exit(1)
		}
	}
}

func compare(burst int) error {
	ours, err := newOurs()
	if err != nil {
		return err
	}
	theirs, err := newEtcd()
	if err != nil {
		return err
	}
	var costs [2][]cost
	for range *rounds {
		for i, c := range []cluster{ours, theirs} {
			costs[i] = append(costs[i], measure(c, burst))
		}
	}
	for _, c := range []cluster{ours, theirs} {
		if got, want := slices.Max(c.executed()), (*rounds)*(*commits/burst)*burst; got != want {
			return fmt.Errorf("%T has executed %d commands, not %d", c, got, want)
		}
	}
	us, them := median(costs[0]), median(costs[1])
	row := func(name string, c cost, ratio string) {
		fmt.Printf("| %d | %s | %.0f | %.1f | %.0f | %.2f | %s |\n", burst, name, c.nanoseconds, c.allocations, c.bytes, c.messages, ratio)
	}
	row("maelraft", us, fmt.Sprintf("%.2f", us.nanoseconds/them.nanoseconds))
	row("etcd/raft "+etcdVersion, them, "")
	return nil
}

// measure runs one round.
func measure(c cluster, burst int) cost {
	command := make([]byte, *payload)
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	start := cpuTime()
	messages, n := 0, 0
	for ; n+burst <= *commits; n += burst {
		messages += c.commit(burst, command)
	}
	took := cpuTime() - start
	runtime.ReadMemStats(&after)
	per := func(x float64) float64 { return x / float64(n) }
	return cost{
		per(float64(took.Nanoseconds())), per(float64(after.Mallocs - before.Mallocs)), per(float64(after.TotalAlloc - before.TotalAlloc)), per(float64(messages)),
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

func median(costs []cost) cost {
	of := func(get func(cost) float64) float64 {
		var all []float64
		for _, c := range costs {
			all = append(all, get(c))
		}
		slices.Sort(all)
		return all[len(all)/2]
	}
	return cost{
		of(func(c cost) float64 { return c.nanoseconds }), of(func(c cost) float64 { return c.allocations }),
		of(func(c cost) float64 { return c.bytes }), of(func(c cost) float64 { return c.messages }),
	}
}
