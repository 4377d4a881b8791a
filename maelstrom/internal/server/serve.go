package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/logs"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
	"maelraft/maelstrom/internal/server/limits"
	"maelraft/maelstrom/internal/server/mesh"
)

// ballast is the size of an allocation that is never touched. It costs no memory, but the garbage
// collector counts it. Without it, a node with little data spends a fifth of its time collecting.
const ballast = 16 << 20

// Own is a Raft node of package maelstrom, whose RunServer fills it in. Unlike a program of --bin,
// such a node can change its membership, and so must be told the initial voters of its cluster.
type Own struct {
	// Founders are the initial voters that the node's data records, or nil if it has no data yet.
	Founders []string
	// Member is the ID in Raft that the node's data records, or "" if it has no data yet.
	Member string
	// Metrics has the node's metrics. The server adds its own, and serves them all.
	Metrics *prometheus.Registry
	// MetricsAddr is the node argument --metrics-addr, which applies unless Options has its own.
	MetricsAddr string

	// Start starts the node, which the server then calls directly. Only RunServer can set it.
	Start backend.Starter
	// Lock locks the node's directory until Serve has returned, and reports whether it has a log.
	// Serve calls it before it changes anything there. It may be nil.
	Lock func() (hasLog bool, err error)
	// CheckLog reads the whole log without changing it, and returns an error if it is damaged.
	// Serve calls it if the node must meet its peers before it starts. It may be nil.
	CheckLog func() error
	// LinkName replaces the name of the cluster in the handshake between nodes, if it is set. Nodes
	// with different ones refuse each other.
	LinkName string
}

// Serve serves one node, or a whole cluster on this machine, until the context ends. It prints the
// address of each node to out as soon as that takes requests. It serves own unless o names a
// program; then own provides Maelstrom's services to that program. It returns an error if a node
// has failed at any time.
func Serve(ctx context.Context, o Options, own Own, out io.Writer) error {
	stdout := logs.NewWriter(out) // which never blocks
	defer stdout.Close()
	if o.Local > 0 {
		o.announceNewCluster(own)
		return o.serveLocal(ctx, stdout)
	}
	if own.Start == nil {
		return errors.New("server.Serve has no node: call maelstrom.RunServer instead")
	}
	if o.Child {
		ctx = runAsChild(ctx)
	}
	cannotJoin := o.Bin != ""
	nodes, addresses, err := o.knownNodes()
	if err != nil {
		return explainDamage(err, len(own.Founders) > 0, cannotJoin)
	}
	if len(o.Peers)+len(o.Join) == 0 && len(own.Founders) == 0 {
		return errNoPeers
	}
	stderr := logs.NewWriter(os.Stderr)
	defer stderr.Close()
	log := stderr.Logger(slog.LevelInfo).With("node", o.ID)
	address, err := o.awaitListenAddress(ctx, addresses, log)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return err
	}
	o.warnOfIgnoredFlags(log)
	o.warnOfOtherAddress(address, addresses[o.ID], log)
	size := max(len(nodes), len(own.Founders)) // as far as it is known yet
	maxConnections, err := httpapi.ConnectionLimit(sockets.MaxOpenFiles(), size)
	if err != nil {
		return err
	}
	l, err := sockets.Listen(address)
	if err != nil {
		return o.explainListen(err, addresses[o.ID], address)
	}
	defer l.Close()
	defer runtime.KeepAlive(make([]byte, ballast))

	dial := explainLoopback(sockets.DialFrom(address), cmp.Or(o.Listen, addresses[o.ID]), address)
	_, peers, _ := o.parsePeers() // knownNodes has checked them
	cfg := config{
		cluster: o.ClusterName, linkName: cmp.Or(own.LinkName, o.ClusterName),
		name: o.ID, nodes: nodes, addresses: addresses, peers: peers,
		own: &own, registry: own.Metrics, cannotJoin: cannotJoin,
		// The parent of a local cluster has found the initial voters, and passes them as a flag.
		bootstrap: !o.Child || o.Bin != "",
		timeout:   o.timeout(), maxConnections: maxConnections, allowFaults: o.Faults,
		credentials: sockets.NodeCredentials(o.TLS, o.ID),
		dial:        sockets.DialDirect(dial),
		log:         log,
		limits:      limits.New(log), // which the services share
		supervision: supervision{reload: o.Reload, exitOnFailure: o.ExitOnFailure},
		parent:      o.parentOutput(stdout),
	}
	if err := o.configureNode(&cfg); err != nil {
		return err
	}
	up := func() {
		url := cfg.credentials.Scheme() + addresses[o.ID]
		fmt.Fprintf(stdout, "%s  %s  pid %d\n", o.ID, url, os.Getpid())
	}
	if o.Bin != "" {
		return o.serveProgram(ctx, cfg, l, up)
	}
	if cfg.metricsListener, err = o.listenForMetrics(own, cfg.place, cfg.log); err != nil {
		return err
	}
	return newMember(cfg).serve(ctx, l, up)
}

// serveProgram serves the program of --bin. cfg is that of the node of its services.
func (o Options) serveProgram(
	ctx context.Context, cfg config, l net.Listener, up func(),
) (err error) {
	undoRecord, err := o.recordProgram(cfg.identity.IsNew())
	if err != nil {
		return err
	}
	hasRun := false
	defer func() {
		if !hasRun {
			err = errors.Join(err, undoRecord())
		}
	}()
	if cfg.metricsListener, err = o.listenForMetrics(*cfg.own, cfg.place, cfg.log); err != nil {
		return err
	}
	cfg.services = newServices(cfg)
	cfg.own, cfg.identity, cfg.lineage, cfg.bootstrap = nil, nil, nil, false
	cfg.awaitsLog = false
	cfg.program, cfg.node = filepath.Base(o.Bin), Program(o.Bin, o.programArgs())
	cfg.initTimeout = initTimeout
	cfg.onExit = o.exitPolicy()
	return newMember(cfg).serve(ctx, l, func() {
		hasRun = true
		up()
	})
}

// configureNode locks the node's directory, and completes the configuration from it.
func (o Options) configureNode(cfg *config) error {
	dir, err := o.lockDirectory(*cfg.own)
	if err != nil {
		return err
	}
	place := -1
	if len(o.Peers) > 0 {
		place = placeOf(o.ID, o.Peers)
	}
	err = cfg.openDirectory(dir, o.Join, place)
	if o.Bin != "" && errors.As(err, new(unusableError)) { // the program may not need its services
		cfg.identity, cfg.lineage, cfg.unusable = &mesh.Identity{}, nil, err
		return nil
	}
	if err != nil {
		return err
	}
	if err := o.inheritFork(cfg); err != nil {
		return err
	}
	if o.Bin != "" {
		return nil // a program cannot follow the membership
	}
	return cfg.prepareJoin(o.Join, o.OwnDir())
}

// programArgs returns the arguments of the program of --bin.
func (o Options) programArgs() []string {
	if o.DataFlag == "" {
		return o.NodeArgs
	}
	return append([]string{o.DataFlag, o.NodeDir()}, o.NodeArgs...)
}
