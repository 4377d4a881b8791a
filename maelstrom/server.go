package maelstrom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/logs"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/server"
	"maelraft/maelstrom/internal/storage"
	"maelraft/maelstrom/service"
	"maelraft/raft/wal"
)

// servedElectionTimeout is the default of --min-election-timeout on a real network, in ms.
const servedElectionTimeout = 500

// errInitialVoters rejects a flag with which a single node could start a cluster of its own.
var errInitialVoters = errors.New("--initial-voters: leave it out: " +
	"under serve, nodes learn the initial voters from their peers")

// ServerOptions say which nodes to serve, and how. They are the flags of serve.
type ServerOptions = server.Options

// RunServer runs a service as one node of a durable cluster, or with t.Local as a whole cluster on
// this machine, until the context ends. It prints each node's address to out once the node takes
// requests, and logs to stderr. The data directory, the cluster name and the client timeout come
// from t, and replace those in o.
//
// With t.Local it starts the running program once for each node, with the command line of [Main]:
// serve, its flags, "--" and t.NodeArgs. The program must then call RunServer with those options.
func RunServer[C, R any](
	ctx context.Context, s service.Service[C, R], t ServerOptions, out io.Writer, o Options,
) error {
	a, err := userApp(s, o)
	if err != nil {
		return err
	}
	return a.runServer(ctx, t, out)
}

// RunBuiltinServer is [RunServer] for the built-in service that o.Workload selects.
func RunBuiltinServer(ctx context.Context, t ServerOptions, out io.Writer, o Options) error {
	a, err := builtinApp(o)
	if err != nil {
		return err
	}
	return a.runServer(ctx, t, out)
}

func (a app) runServer(ctx context.Context, t ServerOptions, out io.Writer) error {
	if err := t.Validate(); err != nil {
		return cli.BadArguments(err)
	}
	if t.ID != "" && !t.Child && a.InitialVoters > 0 {
		return cli.BadArguments(errInitialVoters)
	}
	if err := cmp.Or(storage.CheckRestoreFinished(t), storage.CheckServedLog(t)); err != nil {
		return err
	}
	if t.Bin != "" { // our node only provides Maelstrom's services to that program
		a.Workload = builtin.Default
		var err error
		if a, err = builtinApp(a.Options); err != nil {
			return err
		}
	}
	replaced := a.replacedFlags(t)
	a.Options = a.Options.forServer(t)
	voters := initialVoters(t)
	a.storedVoters = voters
	if t.Local > 0 && t.Bin == "" && a.InitialVoters == 0 {
		// If a cluster of three is restarted with five nodes, the new ones must not vote until added.
		t.NodeArgs = append(slices.Clip(t.NodeArgs), "--initial-voters", strconv.Itoa(len(voters)))
	}
	if t.Local > len(voters) && len(voters) > 0 {
		fmt.Fprintf(os.Stderr, "This cluster began with %s. --local does not make the other nodes "+
			"members: send {\"type\":\"add_voter\",\"node\":\"n%d\"} "+
			"for each that is not one yet.\n",
			strings.Join(voters, ", "), t.Local)
	}
	dir, err := wal.Dir(t.OwnDir())
	if err != nil {
		return err
	}
	locked := &storage.LockedDir{FS: dir}
	defer locked.Release()
	a.fs = locked
	registry := prometheus.NewRegistry()
	metricsAddr := a.MetricsAddr
	a.Metrics, a.MetricsAddr = registry, "" // the server serves them
	stderr := logs.NewWriter(os.Stderr)
	defer stderr.Close()
	log := stderr.Logger(a.LogLevel)
	start := func(c backend.Cluster) (backend.Backend, error) {
		for _, flag := range replaced {
			log.Warn(flag + " has no effect after --: give it to serve itself")
		}
		return a.start(c, drops.New(log), log)
	}
	return server.Serve(ctx, t, server.Own{
		Start: start, LinkName: storage.QualifiedName(t.ClusterName, a.service.Name, a.isLinKV),
		Founders: voters, Metrics: registry, MetricsAddr: metricsAddr, Lock: locked.Acquire,
		CheckLog: locked.CheckLog, Member: storage.OwnerOf(t.OwnDir()).Node,
	}, out)
}

// replacedFlags returns the node's flags whose values forServer replaces by those of serve.
func (o Options) replacedFlags(t ServerOptions) (flags []string) {
	if o.DataDir != "" && o.DataDir != t.DataDir {
		flags = append(flags, "--data-dir")
	}
	if !slices.Contains([]string{"", storage.DefaultClusterName, t.ClusterName}, o.ClusterName) {
		flags = append(flags, "--cluster-name")
	}
	if o.ClientTimeout != 0 && o.ClientTimeout != t.ClientTimeout {
		flags = append(flags, "--client-timeout")
	}
	return flags
}

// forServer returns the options of a node on a real network.
func (o Options) forServer(t ServerOptions) Options {
	o.DataDir, o.ClusterName, o.ClientTimeout = t.OwnDir(), t.ClusterName, t.ClientTimeout
	o.Prompt = true  // no simulated network queues the requests
	o.Copies = false // on a TCP connection, a copy cannot overtake its original
	if o.ElectionTimeout == 0 && o.MinElectionTimeout == 0 {
		o.MinElectionTimeout = servedElectionTimeout
	}
	if o.EarlyCommit == nil { // between nearby machines, a message takes less time than a sync
		o.EarlyCommit = new(bool)
	}
	return o.withRunID()
}

// initialVoters returns the initial voters that the node's data directory records, or nil for a new
// node. In a cluster on this machine, the directory of any node will do.
func initialVoters(t ServerOptions) []string {
	if t.Local == 0 {
		return storage.Founders(t.OwnDir())
	}
	for i := 1; i <= t.Local; i++ {
		t.ID = fmt.Sprintf("n%d", i)
		if voters := storage.Founders(t.OwnDir()); len(voters) > 0 {
			return voters
		}
	}
	return nil
}
