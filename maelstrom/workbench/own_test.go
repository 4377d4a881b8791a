package workbench

import (
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"

	"maelraft/internal/short"
	"maelraft/maelstrom"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/process"
)

var (
	ownSeeds = flag.Uint64("own-seeds", 1, "how many seeds TestOwnNode runs; its figures are the medians")
	ownSpan  = flag.Float64("own-seconds", 10, "for how many virtual seconds")
)

// ownFigures are the latencies and the message cost of one run.
type ownFigures struct{ read, write, casP99, perOK float64 }

// TestOwnNode tests maelraft's own node under partitions. It runs in virtual time, so its
// measurements do not depend on the machine.
func TestOwnNode(t *testing.T) {
	if *ownSeeds == 1 {
		short.Skip(t, "each row runs three whole clusters")
	}
	for _, c := range []struct {
		nodes, latency int
		dist           string
		slowest, most  float64 // read and write together in ms, and messages per ok operation
	}{
		{5, 10, network.DistConstant, 70, 12},
		{3, 10, network.DistConstant, 52, 6},
		{5, 50, network.DistExponential, 200, 28},
	} {
		t.Run(fmt.Sprintf("%d nodes, %d ms, %s", c.nodes, c.latency, c.dist), func(t *testing.T) {
			var runs []ownFigures
			for seed := range *ownSeeds {
				o := DefaultOptions()
				o.Bin, o.Seed, o.WatchLeader, o.MaelstromQuirks = os.Args[0], seed+1, watchOff, true
				o.NodeCount, o.TimeLimit, o.Latency, o.LatencyDist = c.nodes, *ownSpan, c.latency, c.dist
				o.Nemesis, o.NemesisInterval = "partition", 4
				for range 3 { // the order of goroutines moves the figures by about 1 %
					o.Store = t.TempDir()
					runs = append(runs, runOwnNode(t, o))
				}
			}
			median := func(of func(ownFigures) float64) float64 {
				slices.SortFunc(runs, func(a, b ownFigures) int { return int(1e3 * (of(a) - of(b))) })
				return of(runs[len(runs)/2])
			}
			read, write := median(func(f ownFigures) float64 { return f.read }), median(func(f ownFigures) float64 { return f.write })
			perOK, casP99 := median(func(f ownFigures) float64 { return f.perOK }), median(func(f ownFigures) float64 { return f.casP99 })
			t.Logf("| %d | %d, %s | %.1f | %.1f | %.0f | %.1f |", c.nodes, c.latency, c.dist, read, write, casP99, perOK)
			if read+write > c.slowest || perOK > c.most {
				t.Errorf("too slow or too many messages: want at most %v ms and %v messages per ok", c.slowest, c.most)
			}
		})
	}
}

// launchOwnNode starts maelraft's own nodes. The last argument, if any, is their data directory.
func launchOwnNode(seed uint64) process.Launcher {
	return launch(func(args []string, _ *gate, in io.Reader, out io.WriteCloser, log io.Writer) int {
		options := maelstrom.Options{Seed: seed, Thrifty: true, Copies: true}
		if len(args) > 0 {
			options.DataDir = args[len(args)-1]
		}
		if err := maelstrom.Serve(in, out, log, options); err != nil {
			return 1
		}
		return 0
	})
}

func runOwnNode(t *testing.T, o Options) ownFigures {
	var b *bench
	r, _ := mustRun(t, "own", o, using(launchOwnNode(o.Seed)), func(ran *bench) { b = ran })
	if r.Verdict != checker.Valid {
		t.Errorf("seed %d: %v", o.Seed, r.Verdict)
	}
	var cas []float64 // latencies of successful cas operations
	for _, op := range b.recorder.History(history.Header{}).Ops {
		if op.Entry().F == "cas" && op.Outcome == history.OK {
			cas = append(cas, float64((op.Returned.Time-op.Invoked.Time).Microseconds())/1e3)
		}
	}
	slices.Sort(cas)
	f, casP99 := r.Figures, cas[len(cas)*99/100]
	return ownFigures{f.Latency["read"].P50, f.Latency["write"].P50, casP99, f.ServersPerOK}
}
