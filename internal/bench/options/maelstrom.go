package options

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/store/safefile"
)

// MaelstromFlags are those of maelstrom test: the flags and defaults of the official tool, and
// --seed.
type MaelstromFlags struct {
	Bin      string `required:"" help:"Node program to test." placeholder:"FILE"`
	Workload string `short:"w" default:"lin-kv" help:"Workload: broadcast, echo, g-counter, g-set, kafka, lin-kv, pn-counter, txn-list-append, txn-rw-register or unique-ids."`

	NodeCount *int     `help:"Number of nodes, named n0, n1 and so on. Overrides --nodes. Without any flag for nodes, they are n1 to n5." placeholder:"N"`
	Node      []string `short:"n" sep:"none" help:"Name of a node. Repeat the flag for each node." placeholder:"NAME"`
	Nodes     string   `help:"Node names, separated by commas." placeholder:"NAMES"`
	NodesFile string   `help:"File with one node name per line." placeholder:"FILE"`

	Concurrency string  `default:"1n" help:"Client threads: a number, or a multiple of the node count as in 4n. lin-kv needs a multiple of 2n."`
	Rate        float64 `default:"5" help:"Target number of operations per second, over all clients."`
	TimeLimit   int     `default:"60" help:"Duration of the load in whole seconds."`
	TestCount   int     `default:"1" help:"Number of tests to run. Stops at the first test that is not valid."`
	Seed        uint64  `help:"Seed for operations, delays and faults. Default: a random one. Maelstrom does not have this flag." placeholder:"N"`

	Latency         int     `default:"0" help:"Mean one-way delay between nodes in milliseconds."`
	LatencyDist     string  `default:"constant" help:"Distribution of the delay: constant, uniform or exponential."`
	Nemesis         string  `help:"Faults to inject, separated by commas: partition, kill, pause. Default: none." placeholder:"FAULTS"`
	NemesisInterval float64 `default:"10" help:"Mean time from one start or end of a fault to the next, in seconds. Partitions have one such schedule, and kills and pauses share another."`

	Availability      string `help:"Minimum fraction of ok operations: a number from 0 to 1, or total." placeholder:"SHARE"`
	ConsistencyModels string `default:"strict-serializable" help:"Consistency models that transactions must satisfy."`
	KeyCount          int    `default:"10" help:"Number of keys in use at a time (kafka and txn workloads)."`
	MaxTxnLength      int    `default:"4" help:"Maximum number of operations in a transaction."`
	MaxWritesPerKey   int    `default:"16" help:"Number of writes after which a key is replaced (kafka and txn workloads)."`
	Topology          string `default:"grid" help:"Topology for broadcast: line, grid, tree (or tree2, tree3, tree4) or total."`

	LogNetSend bool `help:"Show every message when it is sent."`
	LogNetRecv bool `help:"Show every message when it arrives."`
	LogStderr  bool `help:"Show what the nodes write to stderr."`

	// Maelstrom inherits these flags from Jepsen.
	Username              string `help:"Ignored." placeholder:"USER"`
	Password              string `help:"Ignored." placeholder:"PASS"`
	SSHPrivateKey         string `name:"ssh-private-key" help:"Ignored." placeholder:"FILE"`
	StrictHostKeyChecking bool   `help:"Ignored."`
	NoSSH                 bool   `name:"no-ssh" help:"Ignored."`
	LeaveDBRunning        bool   `name:"leave-db-running" help:"Ignored."`
	LoggingJSON           bool   `name:"logging-json" help:"Ignored."`

	NodeArgs []string `arg:"" optional:"" name:"node-args" help:"Arguments for the nodes. Those that start with - must come after --."`
}

// maelstromDefaults returns the request of maelstrom test without flags.
func maelstromDefaults() Request {
	o := Request{Flags: Default()}
	o.Nodes = []string{"n1", "n2", "n3", "n4", "n5"}
	o.Concurrency, o.Rate, o.TimeLimit = "1n", 5, 60
	o.MaelstromQuirks, o.WatchLeader, o.MaxRSS = true, WatchOff, 0
	words := []string{"maelraft", "maelstrom", "test"}
	o.Added.repeat = &baseCommand{words: words, defaults: o.Flags, needsBin: true}
	o.Added.AsMaelstrom = true
	return o
}

// Request translates the flags. An error has the exit code that Maelstrom gives for that mistake.
func (t MaelstromFlags) Request() (o Request, err error) {
	o = maelstromDefaults()
	o.Bin, o.NodeArgs, o.Workload, o.Seed = t.Bin, t.NodeArgs, t.Workload, t.Seed
	o.Concurrency, o.Rate, o.TimeLimit = t.Concurrency, t.Rate, float64(t.TimeLimit)
	o.Latency, o.LatencyDist, o.NemesisInterval = t.Latency, t.LatencyDist, t.NemesisInterval
	o.KeyCount, o.MaxTxnLength, o.MaxWritesPerKey = t.KeyCount, t.MaxTxnLength, t.MaxWritesPerKey
	o.Availability, o.Topology, o.TestCount = t.Availability, t.Topology, t.TestCount
	o.LogNetSend, o.LogNetRecv, o.LogStderr = t.LogNetSend, t.LogNetRecv, t.LogStderr
	if IsTransactional(t.Workload) { // other workloads accept any name
		o.ConsistencyModels = t.ConsistencyModels
	}
	if t.Nemesis != "" {
		if o.Nemesis, err = maelstromFaults(t.Nemesis); err != nil {
			return o, cli.BadArguments(err)
		}
	}
	names, err := t.nodeNames()
	if err != nil {
		return o, err
	}
	if len(names) > 0 {
		o.Nodes = names
	}
	if err = o.Validate(); err != nil && !errors.Is(err, errPartialBlock) {
		return o, cli.BadArguments(err)
	}
	return o, err // Maelstrom accepts a partial block of threads, and then crashes
}

// maelstromFaults returns the value of --nemesis with each fault once. It refuses the faults that
// Maelstrom lacks.
func maelstromFaults(list string) (string, error) {
	given, known := splitList(list), faults.MaelstromNames
	if len(given) == 0 || len(members.Without(given, known)) > 0 {
		return "", fmt.Errorf(
			"--nemesis must be a list of %s, not %q; maelraft test has more faults",
			strings.Join(known, ", "), list)
	}
	absent := members.Without(known, given)
	return strings.Join(members.Without(known, absent), ","), nil
}

// maxNodesFileMiB limits the file of --nodes-file.
const maxNodesFileMiB = 1

// nodeNames joins the names from all flags for nodes, in Jepsen's order.
func (t MaelstromFlags) nodeNames() ([]string, error) {
	listed := splitList(t.Nodes)
	if n := t.NodeCount; n != nil {
		if *n < 1 || *n > maxNodes {
			return nil, cli.BadArguments(
				fmt.Errorf("--node-count must be between 1 and %d, not %d", maxNodes, *n))
		}
		listed = protocol.Names(*n)
	}
	if t.NodesFile == "" {
		return slices.Concat(listed, t.Node), nil
	}
	text, err := safefile.Read(t.NodesFile, maxNodesFileMiB)
	if err != nil {
		return nil, fmt.Errorf("--nodes-file: %w", err)
	}
	names := slices.Concat(strings.Fields(string(text)), listed, t.Node)
	if len(names) == 0 {
		return nil, fmt.Errorf("--nodes-file: %s names no node", t.NodesFile)
	}
	return names, nil
}

// splitList returns the items of a list that is separated by commas and optional spaces.
func splitList(list string) []string {
	return strings.Fields(strings.ReplaceAll(list, ",", " "))
}
