package systemtest

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/base/jsonl"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/node/overlay"
	"maelraft/maelstrom/internal/operator/admin"
	"maelraft/raft"
	"maelraft/raft/driver"
)

const incarnationA, incarnationB = "00000000000000aa", "00000000000000bb"

// dynamicCluster is a front end that follows the membership, on virtual time. It routes by name,
// and checks no incarnations. The address of n4 is "n4:1".
type dynamicCluster struct {
	t      *testing.T
	frames bool

	mu       sync.Mutex
	nodes    map[string]*dynamicNode
	isCut    func(from, to string) bool
	withIDs  int // messages that have carried IDs
	requests int64
}

type dynamicNode struct {
	backend.Backend
	drops   *drops.Counter
	members []backend.Member // as last reported; guarded by the cluster's mutex
}

// newDynamicCluster starts n1, n2 and n3, and makes n1 the leader.
func newDynamicCluster(t *testing.T, frames bool) *dynamicCluster {
	c := &dynamicCluster{t: t, frames: frames, nodes: map[string]*dynamicNode{}}
	c.cut(func(string, string) bool { return false })
	for _, name := range []string{"n1", "n2", "n3"} {
		c.start(name, "")
	}
	time.Sleep(2 * time.Second)
	c.want("n1", `{"type":"transfer","node":"n1"}`, `"leader":"n1"`)
	return c
}

// start starts an empty node, in place of any earlier one of its name.
func (c *dynamicCluster) start(name, incarnation string) {
	c.stop(name)
	log := slog.New(slog.DiscardHandler)
	n := &dynamicNode{drops: drops.New(log)}
	cluster := backend.Cluster{
		ID: name, Incarnation: incarnation, Nodes: []string{"n1", "n2", "n3"}, Voters: 3,
		Send: func(to string, body []byte) bool {
			message, err := jsonl.ParseObject(bytes.Clone(body))
			if err != nil {
				c.t.Errorf("%s sent %s: %v", name, body, err)
			}
			return c.send(name, to, message.Get("to_id") != nil, func(b backend.Backend) {
				b.Receive(name, message)
			})
		},
		SendFrame: func(to, _ string, frame []byte) bool {
			frame = bytes.Clone(frame)
			return c.frames && c.send(name, to, frame[0] == '@', func(b backend.Backend) {
				b.(backend.FrameReceiver).ReceiveFrame(name, frame)
			})
		},
		MembersChanged: func(_ backend.Position, members []backend.Member) {
			c.mu.Lock()
			defer c.mu.Unlock()
			n.members = members
		},
	}
	if !slices.Contains(cluster.Nodes, name) {
		cluster.Nodes = append(cluster.Nodes, name)
	}
	var err error
	n.Backend, err = startBackend(cluster, n.drops, log)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { c.stop(name) })
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[name] = n
}

// startBackend starts a lin-kv node in memory, without a front end.
func startBackend(c backend.Cluster, counter *drops.Counter, log *slog.Logger) (*overlay.Node, error) {
	linKV, err := builtin.Find(builtin.Default)
	if err != nil {
		return nil, err
	}
	n, err := overlay.New(node.Config{
		Cluster: c, Service: linKV, Storage: &memoryStorage{}, Drops: counter, Log: log,
		Settings: raft.Settings{
			ID: raft.NodeID(c.MemberID()), Members: []raft.NodeID{"n1", "n2", "n3"},
			Seed: 1 + uint64(slices.Index(c.Nodes, c.ID)), NoThrift: true,
			FirstElection: silence, MinElectionTimeout: 300 * time.Millisecond, CatchUp: 3 * time.Second,
		},
	}, overlay.Options{ClientTimeout: time.Second})
	if err == nil {
		n.Start()
	}
	return n, err
}

// memoryStorage implements node.Storage.
type memoryStorage struct{ driver.MemoryStorage }

func (*memoryStorage) Close() error     { return nil }
func (*memoryStorage) DataBytes() int64 { return 0 }

func (c *dynamicCluster) stop(name string) {
	c.mu.Lock()
	n := c.nodes[name]
	delete(c.nodes, name)
	c.mu.Unlock()
	if n != nil {
		n.Close()
	}
}

func (c *dynamicCluster) node(name string) *dynamicNode {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[name]
}

func (c *dynamicCluster) cut(isCut func(from, to string) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isCut = isCut
}

func (c *dynamicCluster) send(from, to string, hasIDs bool, deliver func(backend.Backend)) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if hasIDs {
		c.withIDs++
	}
	if n := c.nodes[to]; n != nil && !c.isCut(from, to) {
		time.AfterFunc(time.Millisecond, func() { deliver(n.Backend) })
	}
	return true
}

func (c *dynamicCluster) ask(name, request string) string {
	c.mu.Lock()
	c.requests++
	r := backend.Request{Client: "c1", ID: c.requests}
	c.mu.Unlock()
	r.Body, _ = jsonl.ParseObject([]byte(request))
	replies := make(chan backend.Reply, 1)
	c.node(name).Submit(r, func(reply backend.Reply) { replies <- reply })
	return string((<-replies).Append(nil, nil))
}

// want checks that the reply to a request contains a text.
func (c *dynamicCluster) want(name, request, text string) {
	c.t.Helper()
	if got := c.ask(name, request); !strings.Contains(got, text) {
		c.t.Fatalf("%s at %s: got %s, want %s", request, name, got, text)
	}
}

// join starts a node with an incarnation, and adds it as a voter.
func (c *dynamicCluster) join(name, incarnation string) {
	c.t.Helper()
	c.start(name, incarnation)
	id := backend.MemberID(name, incarnation)
	c.want("n1", `{"type":"add_voter","node":"`+id+`","address":"`+name+`:1"}`, "add_voter_ok")
}

// wantMembers checks what a node has reported, as a list of ID/address/role.
func (c *dynamicCluster) wantMembers(name, want string) {
	c.t.Helper()
	time.Sleep(200 * time.Millisecond)
	c.mu.Lock()
	defer c.mu.Unlock()
	var got []string
	for _, m := range c.nodes[name].members {
		got = append(got, m.ID+"/"+m.Address+"/"+string(m.Role))
	}
	if strings.Join(got, " ") != want {
		c.t.Fatalf("%s has reported %q, want %s", name, got, want)
	}
}

// admin returns the member commands for a node.
func (c *dynamicCluster) admin(name string, out *strings.Builder) *admin.Client {
	find := func(address string) (admin.Node, bool) {
		name := strings.TrimSuffix(address, ":1")
		if c.node(name) == nil {
			return admin.Node{}, false
		}
		status := json.RawMessage(c.ask(name, `{"type":"status"}`))
		return admin.Node{Address: address, Cluster: "test", Name: name, Status: status}, true
	}
	node, _ := find(name + ":1")
	return &admin.Client{
		Program: "maelraft", Node: node, Find: find, Out: out, Notes: out,
		Ask: func(request []byte) []byte { return []byte(c.ask(name, string(request))) },
	}
}
