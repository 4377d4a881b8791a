package maelstrom

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/maelstrom/internal/builtin"
	"maelraft/maelstrom/internal/datadir"
	"maelraft/maelstrom/internal/overlay"
	"maelraft/maelstrom/internal/stdio"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// Options are what a user may set for a node. The tags make it a kong command. Zero is the default
// of every number and means that the node finds out for itself; the zero LogLevel is info.
type Options struct {
	// Workload selects the built-in service; empty is lin-kv. It is ignored beside a user's service.
	Workload string `help:"Maelstrom workload to serve: lin-kv, echo, unique-ids, broadcast, g-set, g-counter, pn-counter, kafka, txn-list-append or txn-rw-register." default:"lin-kv" placeholder:"NAME"`
	// LogLevel is the least level that goes to stderr.
	LogLevel slog.Level `help:"Least level to log on stderr: debug, info, warn or error." default:"info" placeholder:"LEVEL"`
	// ElectionTimeout in milliseconds; time-outs are drawn between it and twice it.
	ElectionTimeout int `help:"Fixed election time-out in ms, the least of the random range; 0 follows measured round trips." default:"0" placeholder:"MS"`
	// MinElectionTimeout and MaxElectionTimeout in milliseconds bound what measuring makes of it.
	MinElectionTimeout int `help:"Lower bound in ms of the measured election time-out; 0 is 100." default:"0" placeholder:"MS"`
	MaxElectionTimeout int `help:"Upper bound in ms of the measured election time-out; 0 is 3000." default:"0" placeholder:"MS"`
	// Heartbeat in milliseconds is the longest silence of a leader.
	Heartbeat int `help:"Longest silence of a leader in ms; 0 is a third of the least election time-out." default:"0" placeholder:"MS"`
	// EarlyCommit lets followers find out for themselves what is committed; nil is yes, but with
	// leases, as what those save at the leader early commit takes away.
	EarlyCommit *bool `help:"Followers find out for themselves what is committed: writes at followers take one network delay less where there are more than three nodes, reads at the leader wait for writes that are under way. On, but not with --reads lease, and under serve only if it is asked for." negatable:""`
	// Reads is how reads are made sure of: readindex (also if it is empty) or lease.
	Reads string `help:"How a leader makes sure that a read is not stale. readindex asks a majority. lease asks nobody while a majority's promises hold not to vote for anyone else, and trusts that no clock of the cluster is faster than another by more than 25 %; the same for all nodes, and a restarted node votes for nobody for a second." default:"readindex" placeholder:"WAY"`
	// Thrifty asks hardly more nodes than it takes. On the command line it is on unless it is turned
	// off.
	Thrifty bool `help:"Ask no more nodes than it takes, or half as many again where round trips vary, and the others if those do not answer in time." default:"true" negatable:""`
	// Copies sends twice what clients wait for, where that makes them wait less (copies.go). On the
	// command line it is on unless it is turned off.
	Copies bool `help:"Where messages overtake one another, send those twice that clients wait for." default:"true" negatable:""`
	// InitialVoters is how many of the nodes that init names vote when the cluster begins; 0 is
	// all.
	InitialVoters int `help:"How many nodes, the first ones of those that init names, belong to the cluster when it begins; the others are no members until they are added. The same for all nodes; a data directory remembers it. 0 is all, and so is more than there are." default:"0" placeholder:"N"`
	// DataDir is the directory of this node's own in which term, vote, log and snapshot survive the
	// process; empty keeps them in memory. {node} in the path stands for the node's id.
	DataDir string `help:"Directory of this node's own for term, vote, log and snapshot, which then survive a crash; without it nothing does. {node} in the path stands for the node's id, so that all nodes can be given the same argument." placeholder:"DIR"`
	// ClusterName is the name of the cluster to which the directory belongs.
	ClusterName string `help:"Name of the cluster, the same for all nodes. A data directory of another one is refused." default:"maelraft" placeholder:"NAME"`
	// ClientTimeout in milliseconds is how long clients wait.
	ClientTimeout int `help:"How long clients wait for an answer, in ms; 0 is as long as those of Maelstrom, a second, or ten delays if that is longer." default:"0" placeholder:"MS"`
	// SnapshotEntries is after how many entries the state is saved and the log before it dropped.
	SnapshotEntries int `help:"Take a snapshot of the state after this many log entries, and drop the log before it; 0 is 10000." default:"0" placeholder:"N"`
	// MetricsAddr is where a node of its own process serves its numbers.
	MetricsAddr string `help:"Serve the node's numbers to Prometheus, at /metrics of this address, such as :9100. The port is that of the first node that init names; the second one takes the next, and so on. Without a host only this machine reaches it." placeholder:"ADDRESS"`
	// Prompt says that requests reach the node as soon as their clients have sent them. Under
	// Maelstrom they may have waited.
	Prompt bool `kong:"-"`
	// Metrics, if it is not nil, gets the numbers of this one node.
	Metrics prometheus.Registerer `kong:"-"`

	fs wal.FS // in the place of DataDir, for tests
	// Seed makes the node's random choices repeatable. Nodes of one cluster may have the same.
	Seed uint64 `help:"Seed of random time-outs; 0 draws one." default:"0"`

	// RunID replaces ClusterName if it is set.
	//
	// Deprecated: Use ClusterName.
	RunID string `name:"run-id" hidden:""`

	// Gone holds the flags that no longer have an effect.
	Gone `embed:""`
}

// Validate says what is wrong with the options, or nil. kong calls it.
func (o Options) Validate() error {
	if o.ElectionTimeout != 0 && (o.MinElectionTimeout != 0 || o.MaxElectionTimeout != 0) {
		return errors.New("--election-timeout fixes what --min-election-timeout and --max-election-timeout bound: give one or the others")
	}
	for _, f := range []struct {
		name  string
		value int
	}{
		{"election-timeout", o.ElectionTimeout},
		{"min-election-timeout", o.MinElectionTimeout},
		{"max-election-timeout", o.MaxElectionTimeout},
		{"heartbeat", o.Heartbeat},
		{"client-timeout", o.ClientTimeout},
		{"snapshot-entries", o.SnapshotEntries},
		{"initial-voters", o.InitialVoters},
	} {
		if f.value < 0 {
			return fmt.Errorf("--%s is negative: the least is 0, the default", f.name)
		}
	}
	least := cmp.Or(o.ElectionTimeout, o.MinElectionTimeout, int(raft.DefaultMinElectionTimeout.Milliseconds()))
	if o.MaxElectionTimeout != 0 && o.MaxElectionTimeout < least {
		return fmt.Errorf("--max-election-timeout %d is too small: the least is %d, which --min-election-timeout can lower", o.MaxElectionTimeout, least)
	}
	if 2*o.Heartbeat > least {
		return fmt.Errorf("--heartbeat %d is too large: the most is half of the least election time-out, %d", o.Heartbeat, least/2)
	}
	if _, err := builtin.Find(cmp.Or(o.Workload, builtin.Default)); err != nil {
		return fmt.Errorf("--workload: %w", err)
	}
	if _, err := o.metricsAddress(0); err != nil {
		return err
	}
	if err := cmp.Or(o.checkReads(), datadir.Check(o.DataDir)); err != nil {
		return err
	}
	return o.raftSettings("n1", []raft.NodeID{"n1"}).Validate()
}

// The ways to read.
const (
	readsByIndex = "readindex"
	readsByLease = "lease"
)

// checkReads says what is wrong with the way to read, or nil.
func (o Options) checkReads() error {
	switch o.Reads {
	case "", readsByIndex, readsByLease, readsByLog:
		return nil
	}
	return fmt.Errorf("--reads is readindex or lease, not %q", o.Reads)
}

const (
	// afterSilence delays the first election beyond the startup silence, so that its messages leave.
	afterSilence = 5 * time.Millisecond
	// New voters have catchUp to get the log, or catchUpTimeouts client timeouts if that is less. Both
	// end before the request times out, so the operator learns the outcome.
	catchUp, catchUpTimeouts = 3 * time.Second, 3
)

// raftSettings returns the settings of a Raft node, but for its seed: with all nodes as members.
func (o Options) raftSettings(id raft.NodeID, nodes []raft.NodeID) raft.Settings {
	c := raft.Settings{
		ID:                 id,
		Members:            nodes,
		Leases:             o.Reads == readsByLease,
		NoEarlyCommit:      o.EarlyCommit != nil && !*o.EarlyCommit,
		NoThrift:           !o.Thrifty,
		MinElectionTimeout: milliseconds(cmp.Or(o.ElectionTimeout, o.MinElectionTimeout)),
		MaxElectionTimeout: milliseconds(cmp.Or(o.ElectionTimeout, o.MaxElectionTimeout)),
		Heartbeat:          milliseconds(o.Heartbeat),
		SnapshotEntries:    o.SnapshotEntries,
		CatchUp:            min(catchUp, catchUpTimeouts*cmp.Or(milliseconds(o.ClientTimeout), overlay.MinClientTimeout)),
	}
	if len(nodes) > 1 {
		c.FirstElection = stdio.StartupSilence + afterSilence
	}
	return c
}

func milliseconds(n int) time.Duration { return time.Duration(n) * time.Millisecond }
