package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"maelraft/internal/base/datadir"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/join"
	"maelraft/maelstrom/transport"
)

// This file connects a member with package join.

// joining is the state of a member that can join a cluster, and admit other nodes.
type joining struct {
	flag    []string     // the addresses of --join
	through []string     // those without the node's own
	applies bool         // the node has no data, and must be admitted first
	record  *join.Record // nil unless the node has been admitted
	store   join.Store

	node     atomic.Pointer[join.Node] // while the node is up
	hasEnded atomic.Bool               // the node has been promoted, or removed before that
}

// joinable is a node of package maelstrom.
type joinable interface {
	// InitialVoters returns those with which the node was started.
	InitialVoters() []string
}

// validateJoin checks --join.
func (o Options) validateJoin() error {
	switch {
	case len(o.Join) == 0:
		return nil
	case o.Local != 0:
		return errors.New("--join is for one node: use --id instead of --local")
	case o.Bin != "":
		return errors.New("--join does not work with --bin: " +
			"a program learns its nodes once, from --peers")
	}
	for _, address := range o.Join {
		if err := backend.CheckAddress(address); err != nil {
			return fmt.Errorf("--join: %w", err)
		}
	}
	return nil
}

// prepareJoin completes the configuration of an in-process node from its data directory.
func (cfg *config) prepareJoin(through []string, dir string) error {
	record, err := join.ReadRecord(dir)
	if err != nil {
		return err
	}
	isOwn := func(address string) bool { return address == cfg.addresses[cfg.name] }
	cfg.joining = &joining{
		flag: through, through: slices.DeleteFunc(slices.Clone(through), isOwn), record: record,
		store: func(text []byte) error { return datadir.ReplaceFile(dir, join.RecordFile, text) },
	}
	switch {
	case record != nil:
		return cfg.resumeJoin(record, dir)
	case len(cfg.own.Founders) > 0:
		return nil
	case len(cfg.joining.through) > 0:
		cfg.joining.applies, cfg.incarnation = true, join.Incarnation(cfg.identity.ID)
		cfg.nodes = []string{cfg.name} // so that no nodes start a new cluster with this one
	case len(through) > 0:
		return errors.New("--join needs the address of a member, and has only this node's own")
	}
	return nil
}

// resumeJoin configures a node that has been admitted.
func (cfg *config) resumeJoin(r *join.Record, dir string) error {
	switch {
	case r.Name != cfg.name || r.Cluster != cfg.linkName:
		return fmt.Errorf("%s belongs to %s of cluster %q, not to %s of cluster %q",
			dir, r.Name, r.Cluster, cfg.name, cfg.linkName)
	case r.Incarnation != join.Incarnation(cfg.identity.ID):
		return fmt.Errorf("%s lacks the identity with which %s has joined: if that is lost, %s",
			dir, r.Name, backend.ReplaceAdvice)
	case r.Started && len(cfg.own.Founders) == 0:
		return cfg.lostLogError(dir)
	}
	own := *cfg.own
	own.Founders = r.InitialVoters
	cfg.own, cfg.incarnation = &own, r.Incarnation
	// Until the log has the members, these addresses are the only way to reach the cluster.
	cfg.nodes, cfg.addresses = slices.Clone(cfg.nodes), maps.Clone(cfg.addresses)
	for _, m := range r.Members {
		if cfg.addresses[m.Name] == "" && m.Address != "" {
			cfg.nodes, cfg.addresses[m.Name] = append(cfg.nodes, m.Name), m.Address
		}
	}
	return nil
}

// self describes this node to package join.
func (m *member) self() join.Request {
	return join.Request{
		Cluster: m.linkName, Name: m.name, Incarnation: m.incarnation, Address: m.addresses[m.name],
	}
}

func (m *member) applicant() *join.Applicant {
	return &join.Applicant{
		Self: m.self(), Addresses: m.joining.through, Dial: m.credentials.Dial(m.dialToJoin),
		Timeout: transport.RequestTimeout + (1+backend.ChangeTimeoutFactor)*m.timeout,
		Store:   m.joining.store, Log: m.log,
		IsOfCluster: func(ctx context.Context, address string) bool {
			return m.kinshipOf(ctx, address) == ownCluster
		},
	}
}

// dialToJoin connects to an address of --join, and lets the mesh know where the cluster is.
func (m *member) dialToJoin(ctx context.Context, address string) (net.Conn, error) {
	conn, err := m.dial(ctx, address)
	if err != nil {
		return nil, explainRefusedJoin(err)
	}
	m.mesh.RecordContact(conn.RemoteAddr().String())
	return conn, nil
}

// explainRefusedJoin adds advice to the error of a connection that an address beyond loopback has
// refused. A first node listens on loopback by default, which looks the same as one that is down.
func explainRefusedJoin(err error) error {
	var dial *net.OpError
	if !errors.As(err, &dial) || !errors.Is(err, syscall.ECONNREFUSED) {
		return err
	}
	member, ok := dial.Addr.(*net.TCPAddr)
	if !ok || member.IP.IsLoopback() {
		return err
	}
	return fmt.Errorf("connection refused. If the member runs, it may listen only on loopback: "+
		"restart it with --listen 0.0.0.0:%d --advertise %s", member.Port, member)
}

// findCluster waits until the node knows its cluster. It returns the known nodes, and the number of
// initial voters, which come first.
func (m *member) findCluster(ctx context.Context) (nodes []string, voters int, err error) {
	if m.joining == nil || m.incarnation == "" {
		return m.mesh.Join(ctx)
	}
	if m.joining.applies {
		if m.joining.record, err = m.applicant().Apply(ctx); err != nil {
			return nil, 0, err
		}
	}
	initial := m.joining.record.InitialVoters
	nodes, err = m.mesh.Adopt(initial, m.joining.record.Fork)
	return nodes, len(initial), err
}

// maintainMembership completes the node's join, keeps its address in the membership, and admits
// other nodes, until the context ends.
func (m *member) maintainMembership(ctx context.Context, node backend.Backend) {
	j := m.joining
	started, ok := node.(joinable)
	if j == nil || !ok {
		return
	}
	n := &join.Node{
		Self: m.self(), InitialVoters: m.own.Founders, Fork: m.mesh.Fork(), Peers: m.addresses,
		Call: m.endpoint.Call, Log: m.log,
	}
	if len(n.InitialVoters) == 0 {
		n.InitialVoters = started.InitialVoters()
	}
	j.node.Store(n)
	defer j.node.Store(nil)
	var tasks sync.WaitGroup
	if j.record != nil {
		tasks.Go(func() {
			n.Promote(ctx, *j.record, j.store)
			if ctx.Err() == nil {
				j.hasEnded.Store(true)
			}
		})
	}
	if len(j.through) > 0 {
		tasks.Go(func() {
			if n.ReportRemoval(ctx, m.applicant()) {
				j.hasEnded.Store(true)
			}
		})
	}
	tasks.Go(func() { n.Maintain(ctx) })
	<-ctx.Done()
	tasks.Wait()
}

// isJoining reports whether the node has begun to join a cluster, and that has not ended.
func (m *member) isJoining() bool {
	return m.joining != nil && m.incarnation != "" && !m.joining.hasEnded.Load()
}

// serveJoin serves POST /join.
func (m *member) serveJoin(w http.ResponseWriter, r *http.Request) {
	if m.joining == nil {
		http.Error(w, "this cluster's nodes are fixed by --peers", http.StatusForbidden)
		return
	}
	n := m.joining.node.Load()
	if n == nil {
		http.Error(w, m.name+" is not running as a member yet", http.StatusServiceUnavailable)
		return
	}
	n.ServeHTTP(w, r)
}
