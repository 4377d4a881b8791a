package bench

import (
	"strings"
	"testing"

	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/series"
)

func TestBadOptions(t *testing.T) {
	t.Parallel()
	for says, change := range map[string]func(*options.Request){
		"--topology":            func(o *options.Request) { o.Topology = "ring" },
		"--consistency-models":  func(o *options.Request) { o.ConsistencyModels = "read-committed,eventual" },
		"--key-count":           func(o *options.Request) { o.KeyCount = 0 },
		"--workload":            func(o *options.Request) { o.Workload = "lin-mutex" },
		"--node-count":          func(o *options.Request) { o.NodeCount = 0 },
		"multiple of 2n":        func(o *options.Request) { o.Concurrency = "3n" },
		"number such as":        func(o *options.Request) { o.Concurrency = "many" },
		"number such as 20":     func(o *options.Request) { o.Concurrency = "0" },
		"--rate":                func(o *options.Request) { o.Rate = -1 },
		"--time-limit":          func(o *options.Request) { o.TimeLimit = 0 },
		"--latency must":        func(o *options.Request) { o.Latency = -1 },
		"--latency-dist":        func(o *options.Request) { o.LatencyDist = "normal" },
		"--nemesis must":        func(o *options.Request) { o.Nemesis = "partition,earthquake" },
		"pause twice":           func(o *options.Request) { o.Nemesis = "pause,kill,pause" },
		"cannot be combined":    func(o *options.Request) { o.Nemesis = "partition,leader-cut" },
		"--availability":        func(o *options.Request) { o.Availability = "most" },
		"between 0 and 1":       func(o *options.Request) { o.Availability = "1.5" },
		"--test-count":          func(o *options.Request) { o.TestCount = 0 },
		"a twice":               func(o *options.Request) { o.Nodes = []string{"a", "b", "a"} },
		"for clients":           func(o *options.Request) { o.Nodes = []string{"a", "c3po"} },
		"letters, digits":       func(o *options.Request) { o.Nodes = []string{"a", `b"`} },
		"at least 2 nodes":      func(o *options.Request) { o.Nemesis, o.NodeCount = faults.Members, 1 },
		"got \"\"":              func(o *options.Request) { o.Nodes = []string{"a", ""} },
		"--nemesis kill":        func(o *options.Request) { o.Redeliver = true },
		"--final-reads":         func(o *options.Request) { o.Workload, o.FinalReads = "echo", true },
		"--max-rss":             func(o *options.Request) { o.MaxRSS = -1 },
		"--nemesis-interval":    func(o *options.Request) { o.NemesisInterval = 0 },
		"--messages-limit":      func(o *options.Request) { o.MessagesLimit = -1 },
		"--election-timeout":    func(o *options.Request) { o.ElectionTimeout = -1 },
		"--watch-leader":        func(o *options.Request) { o.WatchLeader = "maybe" },
		"--store":               func(o *options.Request) { o.Store = "" },
		"no such file":          func(o *options.Request) { o.Bin = "/nowhere/node" },
		"as in --bin ./good.py": func(o *options.Request) { o.Bin = "sh good.py" },
		"name of a command":     func(o *options.Request) { o.Bin = "sh" },
		"is a directory":        func(o *options.Request) { o.Bin = "/" },
		"not executable":        func(o *options.Request) { o.Bin = "/etc/passwd" },
		"Maelstrom hangs":       func(o *options.Request) { o.NodeCount, o.MaelstromQuirks = 11, true },
	} {
		o := with(options.Flags{})
		change(&o)
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v", says, err)
		}
		if _, err := series.Test(t.Context(), o, nil); err == nil {
			t.Errorf("%s: a test accepted the options", says)
		}
	}
	if err := with(options.Flags{}).Validate(); err != nil {
		t.Error(err)
	}
}
