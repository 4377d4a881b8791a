package transport

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/httpapi"
	"maelraft/maelstrom/internal/mesh"
	"maelraft/maelstrom/internal/sockets"
	"maelraft/maelstrom/logs"
)

// ballast is the size of an allocation that is never touched. It costs no memory, but the garbage
// collector counts it. Without it, a node with little data spends a fifth of its time collecting.
const ballast = 16 << 20

// Own is a Raft node of package maelstrom, whose RunServer fills it in. Unlike a program of --bin,
// such a node can change its membership, and so must be told the initial voters of its cluster.
type Own struct {
	// Founders are the initial voters that the node's data records, or nil if it has no data yet.
	Founders []string
	// Node returns a node that reads and writes lines. The initial voters are the first founders
	// nodes that init names, or all of them if founders is 0.
	Node func(founders int) Node
	// Metrics has the node's metrics. The transport adds its own, and serves them all.
	Metrics *prometheus.Registry
	// MetricsAddr is the node argument --metrics-addr, which applies unless Options has its own.
	MetricsAddr string

	// Start replaces Node with a node that the transport calls directly. Only RunServer can set it.
	Start backend.Start
	// LinkName replaces the name of the cluster in the handshake between nodes, if it is set. Nodes
	// with different ones refuse each other.
	LinkName string
}

// Serve serves one node, or a whole cluster on this machine, until the context ends. It prints the
// address of each node to out as soon as that takes requests. It serves own unless o names a
// program; then own provides Maelstrom's services to that program.
func Serve(ctx context.Context, o Options, own Own, out io.Writer) error {
	stdout := logs.NewWriter(out) // which never blocks
	defer stdout.Close()
	if o.Local > 0 {
		return o.serveLocal(ctx, stdout)
	}
	if o.Child {
		runAsChild()
	}
	nodes, addresses, err := o.knownNodes()
	if err != nil {
		return err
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
	o.warnOfOtherAddress(address, addresses[o.ID], log)
	size := max(len(nodes), len(own.Founders)) // as far as it is known yet
	maxConnections, err := httpapi.ConnectionLimit(sockets.MaxOpenFiles(), size)
	if err != nil {
		return err
	}
	l, err := sockets.Listen(address)
	if err != nil {
		return fmt.Errorf("%s: %w", o.ID, err)
	}
	defer l.Close()
	identity, err := o.openIdentity(addresses[o.ID])
	if err != nil {
		return err
	}
	defer runtime.KeepAlive(make([]byte, ballast))

	_, peers, _ := o.parsePeers() // knownNodes has checked them
	cfg := config{
		cluster: o.ClusterName, linkName: cmp.Or(own.LinkName, o.ClusterName),
		name: o.ID, nodes: nodes, addresses: addresses, peers: peers,
		own: &own, identity: identity, registry: own.Metrics,
		// The parent of a local cluster has found the initial voters, and passes them as a flag.
		bootstrap: !o.Child || o.Bin != "",
		timeout:   o.timeout(), maxConnections: maxConnections, allowFaults: o.Faults,
		credentials: sockets.NodeCredentials(o.TLS, o.ID),
		dial:        sockets.DialDirect(sockets.DialFrom(address)),
		log:         log,
	}
	if err := o.configureJoin(&cfg); err != nil {
		return err
	}
	if cfg.metricsListener, err = o.listenForMetrics(own, identity.Place, cfg.log); err != nil {
		return err
	}
	if o.Bin != "" {
		cfg.services = newServices(cfg)
		cfg.own, cfg.identity, cfg.bootstrap = nil, nil, false
		cfg.program, cfg.node = filepath.Base(o.Bin), Program(o.Bin, o.programArgs())
		cfg.restart, cfg.initTimeout = o.Restart, initTimeout
	}
	return newMember(cfg).serve(ctx, l, func() {
		url := cfg.credentials.Scheme() + addresses[o.ID]
		fmt.Fprintf(stdout, "%s  %s  pid %d\n", o.ID, url, os.Getpid())
	})
}

// openIdentity returns the identity in the data directory, and stores in it what a later start
// without --peers needs.
func (o Options) openIdentity(address string) (*mesh.Identity, error) {
	identity, err := mesh.OpenIdentity(o.OwnDir())
	if err != nil {
		return nil, err
	}
	place := identity.Place
	if len(o.Peers) > 0 {
		place = placeOf(o.ID, o.Peers)
	}
	return identity, identity.SetLocation(address, place)
}

// programArgs returns the arguments of the program of --bin.
func (o Options) programArgs() []string {
	if o.DataFlag == "" {
		return o.NodeArgs
	}
	return append([]string{o.DataFlag, o.NodeDir()}, o.NodeArgs...)
}
