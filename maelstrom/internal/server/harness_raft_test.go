package server

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/node/overlay"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// raftCluster runs members with real Raft nodes, in virtual time. They can be stopped and started.
type raftCluster struct {
	*testing.T
	network   *fakeNetwork
	processes map[string]*raftProcess // the latest of each name
	all       []*raftProcess
}

// raftDisk outlives a process.
type raftDisk struct {
	dir    string
	log    driver.MemoryStorage
	voters []string // the initial ones, once the node has started
}

// raftProcess is one run of serve.
type raftProcess struct {
	*member
	disk  *raftDisk
	logs  *logText
	stop  context.CancelFunc
	ended chan struct{}
	err   error // valid once ended is closed
}

// launch is a command line, and a disk. The zero disk is a new one.
type launch struct {
	name, address string
	peers, join   []string
	isLocal       bool   // the node is one of --local
	site          string // is put before the addresses of peers, as for a copy of the cluster
	disk          *raftDisk
	change        func(*config)
}

func addressOf(name string) string { return name + ":4000" }

// inRaftCluster runs a test with a new cluster of some nodes, which has a leader.
func inRaftCluster(t *testing.T, names string, change func(*config), test func(c *raftCluster)) {
	t.Helper()
	inEmptyCluster(t, func(c *raftCluster) {
		peers := strings.Fields(names)
		for _, name := range peers {
			c.start(launch{name: name, peers: peers, change: change})
		}
		c.succeed(peers[0], `{"type":"write","key":"first","value":1}`)
		test(c)
	})
}

// inEmptyCluster runs a test that starts its own nodes.
func inEmptyCluster(t *testing.T, test func(c *raftCluster)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &raftCluster{T: t, network: newFakeNetwork(), processes: map[string]*raftProcess{}}
		defer func() {
			for _, p := range c.all {
				p.stop()
			}
			for _, p := range c.all {
				<-p.ended
				if t.Failed() {
					t.Logf("%s: %v\n%s", p.name, p.err, p.logs)
				}
			}
			time.Sleep(2 * time.Second) // for connections that have just been closed
		}()
		test(c)
	})
}

// start starts a process as Serve does.
func (c *raftCluster) start(l launch) *raftProcess {
	c.Helper()
	p := &raftProcess{disk: l.disk, logs: &logText{}, ended: make(chan struct{}), stop: func() {}}
	if p.disk == nil {
		p.disk = &raftDisk{dir: filepath.Join(memdir.New(c), l.name)}
	}
	cfg := c.network.configOf(l.name, addressOf(l.name))
	cfg.own, cfg.bootstrap = &Own{Founders: p.disk.voters, Start: p.startNode}, !l.isLocal
	cfg.dial, cfg.log = c.network.dialFrom(l.name), slog.New(slog.NewTextHandler(p.logs, nil))
	for _, peer := range l.peers {
		cfg.nodes, cfg.addresses[peer] = l.peers, l.site+addressOf(peer)
	}
	if len(l.peers) > 0 {
		cfg.peers = maps.Clone(cfg.addresses)
	}
	if l.address != "" { // as --advertise does
		cfg.addresses[l.name] = l.address
	}
	c.processes[l.name], c.all = p, append(c.all, p)
	dir := directory{path: p.disk.dir, hasLog: p.disk.voters != nil}
	if p.err = cfg.openDirectory(dir, l.join, -1); p.err == nil {
		p.err = cfg.prepareJoin(l.join, p.disk.dir)
	}
	if p.err != nil {
		p.member = &member{config: cfg}
		close(p.ended)
		return p
	}
	if l.change != nil {
		l.change(&cfg)
	}
	p.member = newMember(cfg)
	var ctx context.Context
	ctx, p.stop = context.WithCancel(c.Context())
	listener := c.network.listen(cfg.addresses[l.name])
	go func() {
		defer close(p.ended)
		p.err = p.serve(ctx, listener, func() {})
	}()
	return p
}

// join starts an empty node with --join.
func (c *raftCluster) join(name string, through ...string) *raftProcess {
	c.Helper()
	l := launch{name: name}
	for _, member := range through {
		l.join = append(l.join, addressOf(member))
	}
	return c.start(l)
}

// testNode is a lin-kv node.
type testNode struct {
	*overlay.Node
	voters []string
}

func (n testNode) InitialVoters() []string { return n.voters }

type testStorage struct{ *driver.MemoryStorage }

func (testStorage) Close() error     { return nil }
func (testStorage) DataBytes() int64 { return 0 }

func (p *raftProcess) startNode(c backend.Cluster) (backend.Backend, error) {
	if p.disk.voters == nil {
		p.disk.voters = c.Nodes[:cmp.Or(c.Voters, len(c.Nodes))]
	}
	settings := raft.Settings{
		ID: raft.NodeID(c.MemberID()), Seed: uint64(c.ID[1]), MinElectionTimeout: 300 * time.Millisecond,
	}
	for _, voter := range p.disk.voters {
		settings.Members = append(settings.Members, raft.NodeID(voter))
	}
	service, _ := builtin.Find(builtin.Default)
	n, err := overlay.New(node.Config{
		Cluster: c, Service: service, Settings: settings, Storage: testStorage{&p.disk.log},
		Drops: drops.New(p.log), Log: p.log,
	}, overlay.Options{ClientTimeout: overlay.Exactly(time.Second)})
	if err != nil {
		return nil, err
	}
	n.Start()
	return testNode{n, p.disk.voters}, nil
}

// end stops the process of a name, and returns its disk.
func (c *raftCluster) end(name string) *raftDisk {
	p := c.processes[name]
	p.stop()
	<-p.ended
	return p.disk
}

// eventually fails the test unless a condition holds within half a minute.
func (c *raftCluster) eventually(what string, holds func() bool) {
	c.Helper()
	for deadline := time.Now().Add(30 * time.Second); !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			c.Fatalf("timed out waiting until %s", what)
		}
	}
}

func (c *raftCluster) call(name, request string) backend.Reply {
	return c.processes[name].endpoint.Call(c.Context(), []byte(request))
}

// succeed repeats a request until it succeeds, and returns the reply.
func (c *raftCluster) succeed(name, request string) string {
	c.Helper()
	var reply backend.Reply
	c.eventually(name+" serves "+request, func() bool {
		reply = c.call(name, request)
		return !reply.IsError()
	})
	return string(reply.Append(nil, nil))
}

// members returns the members that a node knows. An unusual address follows "=", and "?" marks a
// member that does not vote.
func (c *raftCluster) members(name string) string {
	var status struct{ Configuration backend.Configuration }
	_ = json.Unmarshal(c.call(name, `{"type":"status"}`).Append(nil, nil), &status)
	found := map[string]bool{}
	for _, m := range status.Configuration.Members {
		text := m.Name + "=" + m.Address
		if m.Role != backend.RoleVoter {
			text += "?"
		}
		found[strings.Replace(text, "="+addressOf(m.Name), "", 1)] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(found)), " ")
}

// awaitMembers waits until a node knows some members. A plain name is a voter at its usual address.
func (c *raftCluster) awaitMembers(name, want string) {
	c.Helper()
	c.eventually(name+" knows "+want, func() bool { return c.members(name) == want })
}

// awaitLog waits until a process has logged a text.
func (c *raftCluster) awaitLog(p *raftProcess, text string) {
	c.Helper()
	c.eventually(p.name+" logs "+text, func() bool { return strings.Contains(p.logs.String(), text) })
}

// expectExit waits until a process has failed with an error that contains a text.
func (c *raftCluster) expectExit(p *raftProcess, text string) {
	c.Helper()
	select {
	case <-p.ended:
	case <-time.After(30 * time.Second):
		c.Fatalf("%s still runs; want %q", p.name, text)
	}
	if p.err == nil || !strings.Contains(p.err.Error(), text) {
		c.Fatalf("%s has ended with %v; want %q", p.name, p.err, text)
	}
}
