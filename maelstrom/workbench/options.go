package workbench

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/workload/broadcast"
)

// Limits of the options.
const (
	// quirkMaxNodes is the largest cluster that Maelstrom's lin-kv can start: with more nodes it
	// hangs, as more processes want a key than may use one.
	quirkMaxNodes = 10
	// maxNodes bounds --node-count; each node costs a process and pipes.
	maxNodes = 100
	// maxThreads bounds --concurrency.
	maxThreads = 10_000
	// maxLatencyMS bounds --latency and maxElectionTimeoutMS --election-timeout, in milliseconds.
	maxLatencyMS         = 60_000
	maxElectionTimeoutMS = 600_000
	// maxRate bounds --rate, in operations per second.
	maxRate = 1_000_000
	// maxSeconds bounds --time-limit and --nemesis-interval, in seconds.
	maxSeconds = 7 * 24 * 3600
	// defaultMessagesMiB and maxMessagesMiB bound messages.jsonl and each log, in MiB.
	defaultMessagesMiB = 64
	maxMessagesMiB     = 1 << 20
	// maxCount bounds --key-count, --max-txn-length and --max-writes-per-key.
	maxCount = 10_000
)

// Values of --watch-leader.
const (
	watchAuto = "auto"
	watchOn   = "on"
	watchOff  = "off"
)

// Options says what to test and how. The tags make it a kong command; names
// and meanings are Maelstrom's wherever Maelstrom has the option. A value is
// not changed by Run and may be used again.
type Options struct {
	// Workload names the client load and its checker.
	Workload string `help:"What clients do: broadcast, echo, g-counter, g-set, kafka, lin-kv, pn-counter, txn-list-append, txn-rw-register or unique-ids." short:"w" default:"lin-kv" placeholder:"NAME"`
	// Bin is the path of the node program. Run needs it; main fills in its own.
	Bin string `help:"Node program to test. Default: this program itself." placeholder:"PATH"`
	// Cluster are the addresses of nodes that run already.
	Cluster []string `help:"Test the nodes of a running cluster instead, at the addresses that maelraft serve prints. Each test has keys of its own; workloads without keys want a new cluster each time, but for echo and unique-ids." placeholder:"ADDRESSES"`
	// TLS is the directory of a certificate that they take.
	TLS string `name:"tls" help:"With --cluster: show the nodes a client's certificate, from the directory that 'maelraft certs' has made." placeholder:"DIR"`
	// Topology says who are neighbours in broadcast.
	Topology string `help:"Neighbours in broadcast: line, grid, tree (or tree2, tree3, tree4) or total." default:"grid" placeholder:"NAME"`
	// KeyCount, MaxTxnLength and MaxWritesPerKey shape kafka and the transactions.
	KeyCount        int `help:"Keys in use at a time, in kafka and the transactions." default:"10" placeholder:"N"`
	MaxTxnLength    int `help:"Most operations in a transaction." default:"4" placeholder:"N"`
	MaxWritesPerKey int `help:"Writes to a key before another takes its place, in kafka and the transactions." default:"16" placeholder:"N"`
	// ConsistencyModels are what transactions are held to.
	ConsistencyModels string `help:"What transactions are held to, as in read-committed,snapshot-isolation." default:"strict-serializable" placeholder:"NAMES"`
	// NodeCount is the number of nodes, named n0, n1 and so on.
	NodeCount int `help:"Number of nodes (1 to 100), named n0, n1 and so on." default:"5"`
	// Nodes names them; then NodeCount does not count.
	Nodes []string `help:"Names of the nodes instead, as in a,b,c." placeholder:"NAMES"`
	// Concurrency is the number of client threads, or a multiple of NodeCount.
	Concurrency string `help:"Client threads: a number, or a multiple of the node count as in 4n. lin-kv needs a multiple of 2n." default:"2n"`
	// Rate is the mean number of operations per second over all threads.
	Rate float64 `help:"Operations per second, a ceiling (Maelstrom's own default is 5)." default:"100"`
	// TimeLimit is how long operations are issued, in seconds.
	TimeLimit float64 `help:"Seconds during which operations are issued." default:"20"`
	// Latency is the mean one-way delay between nodes, in milliseconds.
	Latency int `help:"Mean one-way delay between nodes in milliseconds; clients have none." default:"0"`
	// LatencyDist is the distribution of that delay.
	LatencyDist string `help:"Distribution of the delay: constant, uniform or exponential." default:"constant" enum:"constant,uniform,exponential"`
	// Nemesis names the fault to inject.
	Nemesis string `help:"Faults, in any mix, as in kill,partition: partition (Maelstrom's four kinds), one-way (a node is deaf or mute), bridge (two halves share a node), leader-cut (the node that says it leads is isolated), kill (and restart), pause, loss, duplicate, reorder, slow, membership (nodes join and leave the cluster; the node must speak the admin protocol); none is the default." default:"none" placeholder:"LIST"`
	// NemesisInterval is the mean time between fault events, in seconds.
	NemesisInterval float64 `help:"Mean seconds between the start and the stop of faults; decimals allowed." default:"10"`
	// Redeliver restarts killed nodes as upstream Maelstrom does.
	Redeliver bool `help:"With --nemesis kill: restart nodes as upstream Maelstrom does. The oldest ten messages to a killed node are kept and reach its new process, usually before init, replies to the old process included. Default: they are lost."`
	// FinalReads says that every key is read at every node at the end.
	FinalReads bool `help:"At the end, end all faults, start nodes that are down, and read every key at every node; the values are checked with the rest, and every read must be answered."`
	// Availability is the least ok-fraction of a valid test; total is 1.
	Availability string `help:"Least share of operations that must be ok, as Maelstrom counts it (a cas that does not match is not): a fraction, or total." placeholder:"SHARE"`
	// TestCount is how many tests main runs, one after the other.
	TestCount int `help:"Tests to run one after the other, with seeds that follow each other; the first that is not valid is the last." default:"1"`
	// DataFlag is how a node is told where its data is, if it keeps any.
	DataFlag string `help:"Flag by which a node is given a fresh data directory of its own, as in --data-flag=--data-dir; a killed node finds its data there again." placeholder:"FLAG"`
	// RunFlag is how a node is told which run of the cluster it takes part in.
	RunFlag string `help:"Flag by which a node is told the name of the test, as in --run-flag=--cluster-name: the same for all nodes and all their lives." placeholder:"FLAG"`
	// MaxRSS bounds a node's resident memory in MiB.
	MaxRSS int `name:"max-rss" help:"MiB of memory that a node may use before the test is invalid; 0 is any." default:"1024" placeholder:"MIB"`
	// Seed makes every random choice; 0 draws one, which is printed.
	Seed uint64 `help:"Seed of everything random; 0 draws one. It is printed and stored." default:"0"`
	// LogStderr copies the nodes' stderr to the bench's own.
	LogStderr bool `help:"Copy what nodes print on stderr to stderr."`
	// LogNetSend and LogNetRecv show every message on the bench's stderr, when
	// it is sent and when it arrives.
	LogNetSend bool `help:"Show every message on stderr when it is sent."`
	LogNetRecv bool `help:"Show every message on stderr when it arrives."`
	// MaelstromQuirks brings back the habits of Maelstrom that hide bugs.
	MaelstromQuirks bool `help:"Behave as Maelstrom does where it hides bugs: bad lines silence a node, reads in the first block only, first-thread bias, null reads accepted, 20 and 22 ignored."`
	// WatchLeader says whether nodes are asked for their status.
	WatchLeader string `help:"Ask nodes who leads (status): auto, on or off. Auto is for lin-kv and leader-cut, without --maelstrom-quirks, and asks a throwaway node first." default:"auto" enum:"auto,on,off"`
	// ElectionTimeout is the top of the nodes' random election time-out in
	// milliseconds. Only the figure "servable" depends on it.
	ElectionTimeout int `help:"Top of the nodes' election time-out in milliseconds; used only to say which requests could have been served. 0: what nodes say in their status, or 200." default:"0" placeholder:"MS"`
	// LogLimit is how large the log of a node's stderr may become, in MiB.
	LogLimit int `help:"Size limit in MiB of the log of each node's stderr." default:"64" placeholder:"MIB"`
	// MessagesLimit is how large messages.jsonl may become, in MiB; 0 keeps no messages.
	MessagesLimit int `help:"Size limit in MiB of the file with every message; 0 keeps none." default:"64" placeholder:"MIB"`
	// Store is the directory that receives histories, logs and results.
	Store string `help:"Directory for histories, node logs and results." default:"store" placeholder:"DIR"`
	// Quiet leaves only the final verdict line on the bench's output.
	Quiet bool `help:"Print only the verdict line."`
	// NodeArgs are passed to every node unchanged.
	NodeArgs []string `help:"Arguments for the nodes, after --. Nodes run in another directory, so files need full paths." arg:"" optional:"" name:"node-args"`

	// task is set in tests that belong to a challenge.
	task *task
	// clientTimeout is what the nodes of Cluster say.
	clientTimeout time.Duration
}

// DefaultOptions returns the values that the tags on Options give as defaults.
func DefaultOptions() Options {
	return Options{
		Workload: linKV, Topology: "grid", KeyCount: 10, MaxTxnLength: 4, MaxWritesPerKey: 16,
		ConsistencyModels: "strict-serializable", NodeCount: 5, Concurrency: "2n", Rate: 100, TimeLimit: 20,
		LatencyDist: network.DistConstant, Nemesis: faults.None, NemesisInterval: 10, MaxRSS: 1024, TestCount: 1,
		WatchLeader: watchAuto, LogLimit: defaultMessagesMiB, MessagesLimit: defaultMessagesMiB, Store: "store",
	}
}

// Validate reports the first option that makes no sense, in one line that
// says what would. It looks at Bin only when it is set.
func (o Options) Validate() error {
	for _, check := range []func() error{
		o.validateChoices, o.validateNodes, o.validateSize, o.validateTimes, o.validateTransactions, o.validateBin, o.validateCluster,
	} {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func (o Options) validateChoices() error {
	for _, c := range []struct {
		name, value string
		allowed     []string
	}{
		{"workload", o.Workload, workloadNames},
		{"latency-dist", o.LatencyDist, []string{network.DistConstant, network.DistUniform, network.DistExponential}},
		{"topology", o.Topology, broadcast.Topologies},
		{"watch-leader", o.WatchLeader, []string{watchAuto, watchOn, watchOff}},
	} {
		if !slices.Contains(c.allowed, c.value) {
			return fmt.Errorf("--%s must be one of %s, not %q", c.name, strings.Join(c.allowed, ", "), c.value)
		}
	}
	if o.FinalReads && o.Workload != linKV {
		return errors.New("--final-reads needs the workload lin-kv: others have nothing to be read")
	}
	if o.Redeliver && !o.Kills() {
		return errors.New("--redeliver needs --nemesis kill: no other fault restarts nodes")
	}
	return o.validateNemesis()
}

func (o Options) validateTransactions() error {
	for _, n := range []struct {
		name  string
		value int
	}{{"key-count", o.KeyCount}, {"max-txn-length", o.MaxTxnLength}, {"max-writes-per-key", o.MaxWritesPerKey}} {
		if n.value < 1 || n.value > maxCount {
			return fmt.Errorf("--%s must be between 1 and %d, not %d", n.name, maxCount, n.value)
		}
	}
	if _, err := isolation.ParseModels(o.ConsistencyModels); err != nil {
		return fmt.Errorf("--consistency-models: %w", err)
	}
	return nil
}

// faults are the names in Nemesis.
func (o Options) faults() []string {
	if o.Nemesis == faults.None {
		return nil
	}
	return strings.Split(o.Nemesis, ",")
}

func (o Options) validateNemesis() error {
	named := o.faults()
	for i, fault := range named {
		switch {
		case !slices.Contains(faults.Names, fault):
			return fmt.Errorf("--nemesis must be none or a list of %s, not %q", strings.Join(faults.Names, ", "), o.Nemesis)
		case slices.Contains(named[:i], fault):
			return fmt.Errorf("--nemesis names %s twice", fault)
		case fault == faults.Pause && !process.CanPause:
			return errors.New("--nemesis pause: this system cannot stop a process and let it go on")
		}
	}
	if n := len(o.nodeNames()); slices.Contains(named, faults.Members) && n < 2 {
		return fmt.Errorf("--nemesis %s: somebody must be left to come or go, but --node-count is %d", faults.Members, n)
	}
	if slices.Contains(named, faults.Partition) && slices.Contains(named, faults.LeaderCut) {
		return errors.New("--nemesis: partition and leader-cut do not go together")
	}
	return nil
}

// validateNodes wants names that stand for themselves in JSON and in a file
// name, and that Maelstrom does not take for clients.
func (o Options) validateNodes() error {
	for i, name := range o.Nodes {
		switch {
		case strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789_-") != "" || name == "":
			return fmt.Errorf("--nodes: names consist of letters, digits, - and _, unlike %q", name)
		case name[0] == 'c':
			return fmt.Errorf("--nodes: %q would be taken for a client, because of its first letter", name)
		case slices.Contains(o.Nodes[:i], name):
			return fmt.Errorf("--nodes names %s twice", name)
		}
	}
	return nil
}

// changesMembers says whether nodes join and leave.
func (o Options) changesMembers() bool { return slices.Contains(o.faults(), faults.Members) }

// Kills says whether nodes are killed and started again, so that they need data directories.
func (o Options) Kills() bool { return slices.Contains(o.faults(), faults.Kill) }

// nodeNames returns the names of the nodes.
func (o Options) nodeNames() []string {
	if len(o.Nodes) > 0 {
		return o.Nodes
	}
	if len(o.Cluster) > 0 {
		return protocol.Names(len(o.Cluster))
	}
	return protocol.Names(o.NodeCount)
}

func (o Options) validateSize() error {
	n := len(o.nodeNames())
	if n < 1 || n > maxNodes {
		return fmt.Errorf("--node-count must be between 1 and %d, not %d", maxNodes, n)
	}
	if o.MaelstromQuirks && n > quirkMaxNodes && o.Workload == linKV {
		return fmt.Errorf("--node-count %d: Maelstrom hangs on lin-kv with more than %d nodes; drop --maelstrom-quirks", n, quirkMaxNodes)
	}
	if _, err := o.leastOK(); err != nil {
		return err
	}
	if o.TestCount < 1 {
		return fmt.Errorf("--test-count must be at least 1, not %d", o.TestCount)
	}
	_, err := o.threads()
	return err
}

func (o Options) validateTimes() error {
	switch {
	case !within(o.Rate, 0, maxRate):
		return fmt.Errorf("--rate must be between 0 and %d operations per second, not %v", maxRate, o.Rate)
	case !within(o.TimeLimit, math.SmallestNonzeroFloat64, maxSeconds):
		return fmt.Errorf("--time-limit must be more than 0 and at most %d seconds, not %v", maxSeconds, o.TimeLimit)
	case o.Latency < 0 || o.Latency > maxLatencyMS:
		return fmt.Errorf("--latency must be between 0 and %d milliseconds, not %d", maxLatencyMS, o.Latency)
	case !within(o.NemesisInterval, 0.001, maxSeconds):
		return fmt.Errorf("--nemesis-interval must be between 0.001 and %d seconds, not %v", maxSeconds, o.NemesisInterval)
	case o.ElectionTimeout < 0 || o.ElectionTimeout > maxElectionTimeoutMS:
		return fmt.Errorf("--election-timeout must be between 0 and %d milliseconds, not %d", maxElectionTimeoutMS, o.ElectionTimeout)
	case o.MaxRSS < 0:
		return fmt.Errorf("--max-rss must not be negative, but is %d", o.MaxRSS)
	case o.MessagesLimit < 0 || o.MessagesLimit > maxMessagesMiB:
		return fmt.Errorf("--messages-limit must be between 0 and %d MiB, not %d", maxMessagesMiB, o.MessagesLimit)
	case o.LogLimit < 0 || o.LogLimit > maxMessagesMiB:
		return fmt.Errorf("--log-limit must be between 0 and %d MiB, not %d", maxMessagesMiB, o.LogLimit)
	case o.Store == "":
		return errors.New("--store must name a directory")
	}
	return nil
}

// leastOK is the ok-fraction that Availability asks for; 0 asks for nothing.
func (o Options) leastOK() (float64, error) {
	switch o.Availability {
	case "":
		return 0, nil
	case "total":
		return 1, nil
	}
	share, err := strconv.ParseFloat(o.Availability, 64)
	if err != nil || !within(share, 0, 1) {
		return 0, fmt.Errorf("--availability must be total or a fraction between 0 and 1, not %q", o.Availability)
	}
	return share, nil
}

// within is false for NaN as well.
func within(x, low, high float64) bool { return x >= low && x <= high }

func (o Options) validateBin() error {
	if o.Bin == "" {
		return nil
	}
	return process.CheckBin(o.Bin)
}

// threads returns the number of client threads that Concurrency asks for.
func (o Options) threads() (int, error) {
	text, isMultiple := strings.CutSuffix(o.Concurrency, "n")
	count, err := strconv.Atoi(text)
	if err != nil || count <= 0 || count > maxThreads {
		return 0, fmt.Errorf("--concurrency must be a number such as 20 or a multiple of the node count such as 4n, not %q", o.Concurrency)
	}
	if isMultiple {
		count *= len(o.nodeNames())
	}
	if block := 2 * len(o.nodeNames()); o.Workload == linKV && count%block != 0 {
		return 0, fmt.Errorf("--concurrency %s is %d threads: for lin-kv it must be a multiple of 2n = %d (each block of 2n threads shares one key)",
			o.Concurrency, count, block)
	}
	if count > maxThreads {
		return 0, fmt.Errorf("--concurrency %s is %d threads, more than %d", o.Concurrency, count, maxThreads)
	}
	return count, nil
}

// meanLatency is the mean one-way delay between nodes, L in the figures.
func (o Options) meanLatency() time.Duration {
	return time.Duration(o.Latency) * time.Millisecond
}

// gap is the mean time from one operation to the next, or 0 if there are none.
func (o Options) gap() time.Duration {
	if o.Rate == 0 {
		return 0
	}
	return time.Duration(float64(time.Second) / o.Rate)
}

// drawSeed returns a seed that people can retype and every JSON reader can
// hold. It is never 0, which means "draw one".
func drawSeed() uint64 { return 1 + uint64(rand.Uint32()) }

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
