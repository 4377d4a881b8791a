package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
	"maelraft/maelstrom/internal/server/limits"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/maelstrom/internal/server/monitor"
)

// config describes a member.
type config struct {
	cluster     string
	linkName    string            // see Own.LinkName
	name        string            // of this node
	nodes       []string          // those known at the start, this one included
	addresses   map[string]string // of those nodes
	peers       map[string]string // the addresses of --peers, as they are written there
	incarnation string            // see backend.Cluster.Incarnation

	// The node is either own,
	own        *Own
	place      int  // the node's index in --peers
	awaitsLog  bool // the run begins only when the log has been read
	identity   *mesh.Identity
	lineage    *mesh.Lineage
	unusable   error    // why the node of the services must not start, or nil
	bootstrap  bool     // own learns the initial voters from its peers
	joining    *joining // nil unless own follows the membership
	cannotJoin bool     // own provides the services of a program; see backend.Advice
	// or a program, which reads and writes lines.
	node        Node
	program     string // the name of the program of --bin
	onExit      exitPolicy
	initTimeout time.Duration // for its reply to init; 0 is unlimited
	services    *services

	timeout        time.Duration // of clients
	maxConnections int           // 0 is httpapi.MaxConnections
	allowFaults    bool
	credentials    *sockets.Credentials // nil without TLS
	dial           sockets.Dialer
	log            *slog.Logger
	parent         io.Writer            // see Options.parentOutput
	registry       *prometheus.Registry // nil for a new one
	limits         *limits.Counter      // nil for a new one

	metricsListener net.Listener // of --metrics-addr; may be nil
	supervision     supervision
}

// member is one node of a cluster, with its links to the peers and its endpoint for clients.
type member struct {
	config
	mesh     *mesh.Mesh
	endpoint *httpapi.Endpoint
	lines    *lineNode // nil if the node runs in-process
	refusals *sockets.RefusalLog
	faults   activeFaults
	begun    chan struct{} // closed when the run is stored; the node has no link until then
	// failure is why the in-process node has failed at any time, once runNode has returned.
	failure error

	metrics      prometheus.Gatherer // the registry and the checks; newServer sets it
	restartCheck *monitor.Check      // of the certificate files; nil without TLS

	running  atomic.Pointer[backend.Backend] // the in-process node, while it is up
	whyDown  atomic.Pointer[error]           // see holdDown
	starts   atomic.Int64
	stopping atomic.Bool
	allStop  atomic.Bool // the peers stop too, so a drain would wait for them in vain
}

func newMember(cfg config) *member {
	cfg.registry = cmp.Or(cfg.registry, prometheus.NewRegistry())
	cfg.limits = cmp.Or(cfg.limits, limits.New(cfg.log))
	m := &member{config: cfg, refusals: sockets.NewRefusalLog(cfg.log)}
	m.begun = make(chan struct{})
	if !cfg.awaitsLog {
		close(m.begun)
	}
	links := mesh.Config{
		Cluster: cfg.linkName, Name: cfg.name, Nodes: cfg.nodes, Addresses: cfg.addresses,
		Dial: sockets.Hedged(cfg.credentials.Dial(cfg.dial)), Log: cfg.log, Refusals: m.refusals,
		Peers: cfg.peers, Identity: cfg.identity, Bootstrap: cfg.bootstrap,
		Receive: m.receive, PeerChanged: m.peerChanged, HasLeader: m.hasLeader,
		CannotJoin: cfg.cannotJoin, Limits: cfg.limits,
	}
	if cfg.bootstrap {
		links.InitialVoters = cfg.own.Founders
	}
	inProcess := cfg.own != nil
	if inProcess {
		links.ReceiveFrame = m.receiveFrame
		links.Dynamic, links.Incarnation, links.Lineage = true, cfg.incarnation, cfg.lineage
	}
	m.mesh = mesh.New(links)
	m.endpoint = httpapi.NewEndpoint(httpapi.EndpointConfig{
		Node: m.backend, Timeout: cfg.timeout, IsReserved: m.isReserved,
		Log: cfg.log, Limits: cfg.limits,
	})
	if !inProcess {
		m.lines = newLineNode(m)
	}
	if m.credentials != nil {
		m.restartCheck = monitor.NewCheck(func() error { return m.credentials.CheckRestart(m.holder()) })
	}
	return m
}

// serve serves until the context ends, or the node has stopped for good. It calls up when the node
// first takes requests. It stops the parts in order, so that each still has the ones it needs.
func (m *member) serve(ctx context.Context, l net.Listener, up func()) error {
	alive, fail := context.WithCancelCause(context.WithoutCancel(ctx))
	server := m.newServer(alive)
	defer m.serveMonitoring()()
	var parts sync.WaitGroup
	parts.Go(func() { m.runLinks(alive) })
	parts.Go(func() { m.supervise(alive, fail) })
	parts.Go(func() {
		if err := server.Serve(m.credentials.Listen(l)); err != nil {
			fail(err)
		}
	})
	stopServices := func() {}
	if m.services != nil {
		parts.Go(func() { m.services.runLinks(alive) })
		stopServices = start(alive, m.services.run)
	}
	stopNode := start(alive, func(ctx context.Context) {
		err := m.runNode(ctx, up)
		if ctx.Err() == nil {
			fail(err)
		}
	})

	var err error
	select {
	case <-ctx.Done():
		m.stopping.Store(true)
		m.mesh.Leave()
		if errors.Is(context.Cause(ctx), errClusterStops) {
			m.skipDrain()
			break
		}
		pending, cancel := context.WithTimeout(alive, m.timeout)
		server.Shutdown(pending)
		cancel()
	case <-alive.Done():
		m.stopping.Store(true)
		err = context.Cause(alive)
	}
	stopNode()
	stopServices() // which the program may have used until now
	fail(nil)
	server.Close()
	parts.Wait()
	return cmp.Or(err, m.failure, m.services.finalError())
}

// skipDrain lets the node and the services stop without a transfer of their leadership.
func (m *member) skipDrain() {
	m.allStop.Store(true)
	if m.services != nil {
		m.services.allStop.Store(true)
	}
}

// start runs f in a goroutine. The result ends f's context, and waits for f to return.
func start(ctx context.Context, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// runNode finds the node's cluster, and runs the node until the context ends or it fails.
func (m *member) runNode(ctx context.Context, up func()) error {
	if m.lines != nil {
		return m.lines.run(ctx, m.node, m.nodes, up)
	}
	cluster := backend.Cluster{
		ID: m.name, Nodes: m.nodes, Send: m.mesh.Send, SendFrame: m.mesh.SendFrame,
		Incarnation: m.incarnation, MembersChanged: m.mesh.SetMembers,
		LostEntries: m.mesh.StopForLostEntries, CannotJoin: m.cannotJoin,
		Start: backend.FirstStart, // the mesh rejects a known node that has lost its data
	}
	if m.bootstrap {
		err := m.beginRunEarly()
		if err != nil {
			return err
		}
		if cluster.Nodes, cluster.Voters, err = m.findCluster(ctx); err != nil {
			return err
		}
	}
	err := m.runInProcess(ctx, cluster, up)
	m.failure = cmp.Or(err, m.failure) // also if the stop has begun meanwhile
	return err
}

// runInProcess runs an in-process node until the context ends, or the node learns of a conflict.
func (m *member) runInProcess(ctx context.Context, cluster backend.Cluster, up func()) error {
	m.starts.Add(1)
	node, err := m.own.Start(cluster)
	if err != nil {
		return fmt.Errorf("the node cannot start: %w", err)
	}
	defer func() { m.failure = node.Close() }()
	if err := m.beginRun(); err != nil {
		return err
	}
	m.mesh.ListenAfterRestore(ctx)
	if err := m.recordStart(node); err != nil {
		return err
	}
	m.warnOfOtherPeers()
	ctx, cancel := context.WithCancel(ctx)
	defer m.checkJoin(ctx)()
	defer cancel()
	if err := m.mesh.Conflict(); err != nil || ctx.Err() != nil {
		return err // checkJoin may not have had its answer
	}
	m.running.Store(&node) // from now on it receives messages
	defer m.running.Store(nil)
	up()
	stopMaintenance := start(ctx, func(ctx context.Context) { m.maintainMembership(ctx, node) })
	select {
	case <-ctx.Done():
		stopMaintenance()
		if !m.allStop.Load() {
			node.Drain()
		}
		return nil
	case <-m.mesh.Stopped():
		stopMaintenance()
		return m.mesh.Conflict()
	}
}

// holdDown reports why the node does not run although its process does. The probes and the status
// repeat that until whyDown is cleared.
func (m *member) holdDown(cause error) {
	m.whyDown.Store(&cause)
	m.log.Error("the node does not serve", "reason", cause)
	if m.parent != nil {
		fmt.Fprintf(m.parent, "%s does not serve: %v\n", m.name, cause)
	}
}

// downError returns the node's conflict, or the cause of holdDown, or nil.
func (m *member) downError() error {
	if err := m.mesh.Conflict(); err != nil {
		return err
	}
	if cause := m.whyDown.Load(); cause != nil {
		return *cause
	}
	return nil
}

// backend returns the node, or nil while it is down or knows of a conflict.
func (m *member) backend() backend.Backend {
	if m.lines != nil && m.lines.stdin.Load() != nil {
		return m.lines
	}
	if node := m.running.Load(); node != nil && m.mesh.Conflict() == nil {
		return *node
	}
	return nil
}

// receive handles a line from a peer.
func (m *member) receive(peer string, line []byte) {
	message, err := jsonl.Parse(line)
	switch node := m.backend(); {
	case err != nil:
		m.limits.Add(limits.Line, "dropped a line from a peer",
			"peer", peer, "error", err, "line", jsonl.Excerpt(line))
	case m.lines != nil:
		m.lines.fromPeer(line, message)
	case node != nil && message.Dest == m.name:
		node.Receive(peer, message.Body)
	}
}

// receiveFrame handles a frame from a peer.
func (m *member) receiveFrame(peer string, frame []byte) {
	if node, ok := m.backend().(backend.FrameReceiver); ok {
		node.ReceiveFrame(peer, frame)
	}
}

func (m *member) peerChanged(peer string, event backend.PeerEvent) {
	if node := m.backend(); node != nil {
		node.PeerChanged(peer, event)
	}
}

// isReserved reports whether a name is that of a node or of a service.
func (m *member) isReserved(name string) bool {
	isNode := name == m.name || m.mesh.IsPeer(name) || m.addresses[name] != ""
	return isNode || slices.Contains(serviceNames, name)
}
