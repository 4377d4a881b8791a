package workbench

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/internal/inprocess"
	"maelraft/maelstrom/workbench/process"
)

// The options of a result repeat its test, even if the file of the plan is gone.
func TestResultHasTheOptionsOfItsTest(t *testing.T) {
	t.Parallel()
	plan := writeFile(t, t.TempDir(), "plan.txt", "0s end loss 5%")
	o := with(Options{Workload: "echo", TimeLimit: 0.1, Store: t.TempDir(), NemesisPlan: plan})
	o.Bin, _ = os.Executable()
	exits := func(context.Context, io.Reader, io.Writer, io.Writer) error { return nil }
	synctest.Test(t, func(t *testing.T) {
		ctx := inprocess.With(t.Context(), inprocess.Machine{Nodes: process.Function(exits)})
		first, err := Run(ctx, o, io.Discard)
		hasStarted := errors.As(err, new(*CrashError))
		if !hasStarted || first.Seed == 0 || first.Options.Seed != first.Seed {
			t.Fatalf("seed %d, with %+v: %v", first.Seed, first.Options, err)
		}
		if err := os.Remove(plan); err != nil {
			t.Fatal(err)
		}
		if again, err := Run(ctx, first.Options, io.Discard); again.Seed != first.Seed {
			t.Errorf("seed %d, then %d: %v", first.Seed, again.Seed, err)
		}
		if _, err := Run(ctx, o, io.Discard); !errors.As(err, new(*OptionError)) {
			t.Errorf("the caller's options have kept the plan: %v", err)
		}
	})
}

func TestBadOptions(t *testing.T) {
	t.Parallel()
	for says, change := range map[string]func(*Options){
		"--topology":            func(o *Options) { o.Topology = "ring" },
		"--consistency-models":  func(o *Options) { o.ConsistencyModels = "read-committed,eventual" },
		"--key-count":           func(o *Options) { o.KeyCount = 0 },
		"--workload":            func(o *Options) { o.Workload = "lin-mutex" },
		"--node-count":          func(o *Options) { o.NodeCount = 0 },
		"multiple of 2n":        func(o *Options) { o.Concurrency = "3n" },
		"number such as":        func(o *Options) { o.Concurrency = "many" },
		"number such as 20":     func(o *Options) { o.Concurrency = "0" },
		"--rate":                func(o *Options) { o.Rate = -1 },
		"--time-limit":          func(o *Options) { o.TimeLimit = 0 },
		"--latency must":        func(o *Options) { o.Latency = -1 },
		"--latency-dist":        func(o *Options) { o.LatencyDist = "normal" },
		"--nemesis must":        func(o *Options) { o.Nemesis = "partition,earthquake" },
		"pause twice":           func(o *Options) { o.Nemesis = "pause,kill,pause" },
		"cannot be combined":    func(o *Options) { o.Nemesis = "partition,leader-cut" },
		"--availability":        func(o *Options) { o.Availability = "most" },
		"between 0 and 1":       func(o *Options) { o.Availability = "1.5" },
		"--test-count":          func(o *Options) { o.TestCount = 0 },
		"a twice":               func(o *Options) { o.Nodes = []string{"a", "b", "a"} },
		"for clients":           func(o *Options) { o.Nodes = []string{"a", "c3po"} },
		"letters, digits":       func(o *Options) { o.Nodes = []string{"a", `b"`} },
		"at least 2 nodes":      func(o *Options) { o.Nemesis, o.NodeCount = faults.Members, 1 },
		"got \"\"":              func(o *Options) { o.Nodes = []string{"a", ""} },
		"--nemesis kill":        func(o *Options) { o.Redeliver = true },
		"--final-reads":         func(o *Options) { o.Workload, o.FinalReads = "echo", true },
		"--max-rss":             func(o *Options) { o.MaxRSS = -1 },
		"--nemesis-interval":    func(o *Options) { o.NemesisInterval = 0 },
		"--messages-limit":      func(o *Options) { o.MessagesLimit = -1 },
		"--election-timeout":    func(o *Options) { o.ElectionTimeout = -1 },
		"--watch-leader":        func(o *Options) { o.WatchLeader = "maybe" },
		"--store":               func(o *Options) { o.Store = "" },
		"no such file":          func(o *Options) { o.Bin = "/nowhere/node" },
		"as in --bin ./good.py": func(o *Options) { o.Bin = "sh good.py" },
		"name of a command":     func(o *Options) { o.Bin = "sh" },
		"is a directory":        func(o *Options) { o.Bin = "/" },
		"not executable":        func(o *Options) { o.Bin = "/etc/passwd" },
		"Maelstrom hangs":       func(o *Options) { o.NodeCount, o.MaelstromQuirks = 11, true },
	} {
		o := DefaultOptions()
		change(&o)
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v", says, err)
		}
		if _, err := Run(t.Context(), o, nil); err == nil {
			t.Errorf("%s: Run accepted the options", says)
		}
	}
	if err := DefaultOptions().Validate(); err != nil {
		t.Error(err)
	}
}
