package options

import (
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/faults"
)

// FuzzOptions checks that validation never panics, and that valid options yield a thread count that
// the workload can use.
func FuzzOptions(f *testing.F) {
	for _, text := range []string{"4n", "10", "n", "-1n", "9223372036854775807n", "1e3", "", "２n"} {
		f.Add(text, "partition,kill", "a,b", "total", 1.0)
	}
	f.Add("2n", "none", "", "0.5", 0.0)
	f.Fuzz(func(t *testing.T, concurrency, nemesis, nodes, availability string, rate float64) {
		o := plain()
		o.Concurrency, o.Nemesis, o.Availability, o.Rate = concurrency, nemesis, availability, rate
		if nodes != "" {
			o.Nodes = strings.Split(nodes, ",")
		}
		if err := o.Validate(); err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Fatalf("more than one line: %v", err)
			}
			return
		}
		threads, err := o.threads()
		share, shareErr := ParseAvailability(o.Availability)
		if err != nil || threads < 1 || threads > maxThreads || threads%(2*len(o.nodeNames())) != 0 {
			t.Fatalf("%q is %d threads for %d nodes, %v", concurrency, threads, len(o.nodeNames()), err)
		}
		if shareErr != nil || share < 0 || share > 1 || rate < 0 || rate > maxRate {
			t.Fatalf("availability %q is %v, %v; rate %v", availability, share, shareErr, rate)
		}
	})
}

func TestRaftNeedsMessages(t *testing.T) {
	for _, change := range []func(*Request){
		func(o *Request) { o.MessagesLimit = 0 },
		func(o *Request) { o.NodeCount = 1 },
		func(o *Request) { o.Cluster = []string{"a", "b"} },
	} {
		o := plain()
		o.Raft = true
		if change(&o); o.validateRaft() == nil {
			t.Errorf("accepted %+v", o)
		}
	}
}

func TestBadOptions(t *testing.T) {
	t.Parallel()
	for says, change := range map[string]func(*Request){
		"--topology":            func(o *Request) { o.Topology = "ring" },
		"--consistency-models":  func(o *Request) { o.ConsistencyModels = "read-committed,eventual" },
		"--key-count":           func(o *Request) { o.KeyCount = 0 },
		"--workload":            func(o *Request) { o.Workload = "lin-mutex" },
		"--node-count":          func(o *Request) { o.NodeCount = 0 },
		"multiple of 2n":        func(o *Request) { o.Concurrency = "3n" },
		"number such as":        func(o *Request) { o.Concurrency = "many" },
		"number such as 20":     func(o *Request) { o.Concurrency = "0" },
		"--rate":                func(o *Request) { o.Rate = -1 },
		"--time-limit":          func(o *Request) { o.TimeLimit = 0 },
		"--latency must":        func(o *Request) { o.Latency = -1 },
		"--latency-dist":        func(o *Request) { o.LatencyDist = "normal" },
		"--nemesis must":        func(o *Request) { o.Nemesis = "partition,earthquake" },
		"pause twice":           func(o *Request) { o.Nemesis = "pause,kill,pause" },
		"cannot be combined":    func(o *Request) { o.Nemesis = "partition,leader-cut" },
		"--availability":        func(o *Request) { o.Availability = "most" },
		"between 0 and 1":       func(o *Request) { o.Availability = "1.5" },
		"--test-count":          func(o *Request) { o.TestCount = 0 },
		"a twice":               func(o *Request) { o.Nodes = []string{"a", "b", "a"} },
		"for clients":           func(o *Request) { o.Nodes = []string{"a", "c3po"} },
		"letters, digits":       func(o *Request) { o.Nodes = []string{"a", `b"`} },
		"at least 2 nodes":      func(o *Request) { o.Nemesis, o.NodeCount = faults.Members, 1 },
		"got \"\"":              func(o *Request) { o.Nodes = []string{"a", ""} },
		"--nemesis kill":        func(o *Request) { o.Redeliver = true },
		"--final-reads":         func(o *Request) { o.Workload, o.FinalReads = "echo", true },
		"--max-rss":             func(o *Request) { o.MaxRSS = -1 },
		"--nemesis-interval":    func(o *Request) { o.NemesisInterval = 0 },
		"--messages-limit":      func(o *Request) { o.MessagesLimit = -1 },
		"--election-timeout":    func(o *Request) { o.ElectionTimeout = -1 },
		"--watch-leader":        func(o *Request) { o.WatchLeader = "maybe" },
		"--store":               func(o *Request) { o.Store = "" },
		"no such file":          func(o *Request) { o.Bin = "/nowhere/node" },
		"as in --bin ./good.py": func(o *Request) { o.Bin = "sh good.py" },
		"name of a command":     func(o *Request) { o.Bin = "sh" },
		"is a directory":        func(o *Request) { o.Bin = "/" },
		"not executable":        func(o *Request) { o.Bin = "/etc/passwd" },
		"Maelstrom hangs":       func(o *Request) { o.NodeCount, o.MaelstromQuirks = 11, true },
	} {
		o := plain()
		change(&o)
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v", says, err)
		}
		if _, err := o.Resolve(); err == nil {
			t.Errorf("%s: Resolve accepted the options", says)
		}
	}
	if err := plain().Validate(); err != nil {
		t.Error(err)
	}
}
