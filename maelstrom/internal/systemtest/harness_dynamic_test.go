package systemtest

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/testcluster"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/node/overlay"
	"maelraft/raft"
	"maelraft/raft/driver"
)

const incarnationA, incarnationB = "00000000000000aa", "00000000000000bb"

// dynamicCluster is a cluster whose front ends follow the membership, as that of serve does, but in
// virtual time. They route by name, and check no incarnations. The address of n4 is "n4:1".
type dynamicCluster struct {
	*cluster
	frames   bool
	withIDs  atomic.Int64 // messages that have carried IDs
	reported sync.Map     // by each running node, its members as a list of ID/address/role
	backends sync.Map     // the last *overlay.Node of each name
	changes  []func(*node.Config)
}

// startDynamicCluster starts n1, n2 and n3, and makes n1 the leader. The changes edit the
// configuration of each node.
func startDynamicCluster(t *testing.T, frames bool, changes ...func(*node.Config)) *dynamicCluster {
	c := &dynamicCluster{cluster: newCluster(t, time.Millisecond, five...), frames: frames}
	c.changes = changes
	for _, name := range three {
		c.launchAs(name, "")
	}
	time.Sleep(2 * time.Second)
	c.wantText("n1", `{"type":"transfer","node":"n1"}`, `"leader":"n1"`)
	return c
}

// launchAs starts an empty node, in place of any earlier one of its name.
func (c *dynamicCluster) launchAs(name, incarnation string) {
	if c.isRunning(name) {
		c.stop(name)
	}
	c.run = func(_ context.Context, in io.Reader, _, _ io.Writer, _ Options) error {
		defer c.reported.Delete(name)
		self := c.Node(name)
		b, err := startBackend(c.viewOf(self, incarnation), c.changes...)
		if err != nil {
			return err
		}
		c.backends.Store(name, b)
		return errors.Join(serveLines(self, b, in), b.Close())
	}
	c.launchNode(name, Options{})
	synctest.Wait()
}

func (c *dynamicCluster) isRunning(name string) bool {
	_, ok := c.reported.Load(name)
	return ok
}

// frameBody carries a binary frame on the network.
type frameBody struct {
	Frame []byte `json:"frame"`
}

// viewOf returns the cluster as a front end presents it to its node.
func (c *dynamicCluster) viewOf(self *testcluster.Node, incarnation string) backend.Cluster {
	name := self.Name
	send := func(to string, body []byte, hasIDs bool) bool {
		if hasIDs {
			c.withIDs.Add(1)
		}
		self.Print(to, body)
		return true
	}
	nodes := slices.Clone(three)
	if !slices.Contains(nodes, name) {
		nodes = append(nodes, name)
	}
	return backend.Cluster{
		ID: name, Incarnation: incarnation, Nodes: nodes, Voters: 3,
		Start: backend.FirstStart, // as under serve
		Send: func(to string, body []byte) bool {
			return send(to, body, jsonl.Peek(body, "to_id") != nil)
		},
		SendFrame: func(to, _ string, frame []byte) bool {
			body, _ := json.Marshal(frameBody{frame})
			return c.frames && send(to, body, frame[0] == '@')
		},
		MembersChanged: func(_ backend.Position, members []backend.Member) {
			var list []string
			for _, m := range members {
				list = append(list, m.ID+"/"+m.Address+"/"+string(m.Role))
			}
			c.reported.Store(name, strings.Join(list, " "))
		},
	}
}

// serveLines passes the lines of a node's input to its backend.
func serveLines(self *testcluster.Node, b *overlay.Node, in io.Reader) error {
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		m, err := jsonl.Parse(bytes.Clone(lines.Bytes()))
		if err != nil {
			return err
		}
		var f frameBody
		switch id, isRequest := m.Body.Int("msg_id"); {
		case isRequest:
			b.Submit(backend.Request{Client: m.Src, ID: id, Body: m.Body}, func(r backend.Reply) {
				self.Print(m.Src, r.Append(nil, fmt.Append(nil, id)))
			})
		case json.Unmarshal(m.Body.Text(), &f) == nil && f.Frame != nil:
			b.ReceiveFrame(m.Src, f.Frame)
		default:
			b.Receive(m.Src, m.Body)
		}
	}
	return lines.Err()
}

// startBackend starts a lin-kv node in memory, without a front end.
func startBackend(c backend.Cluster, changes ...func(*node.Config)) (*overlay.Node, error) {
	log := slog.New(slog.DiscardHandler)
	linKV, err := builtin.Find(builtin.Default)
	if err != nil {
		return nil, err
	}
	cfg := node.Config{
		Cluster: c, Service: linKV, Storage: &memoryStorage{}, Drops: drops.New(log), Log: log,
		Settings: raft.Settings{
			ID: raft.NodeID(c.MemberID()), Members: []raft.NodeID{"n1", "n2", "n3"},
			Seed: 1 + uint64(slices.Index(c.Nodes, c.ID)), NoThrift: true,
			FirstElection: silence, MinElectionTimeout: 300 * time.Millisecond,
			CatchUp: 3 * time.Second,
		},
	}
	for _, change := range changes {
		change(&cfg)
	}
	n, err := overlay.New(cfg, overlay.Options{ClientTimeout: overlay.Exactly(time.Second)})
	if err == nil {
		n.Start()
	}
	return n, err
}

// memoryStorage implements node.Storage.
type memoryStorage struct{ driver.MemoryStorage }

func (*memoryStorage) Close() error     { return nil }
func (*memoryStorage) DataBytes() int64 { return 0 }

// askText sends a request as JSON, and returns the JSON of its reply.
func (c *dynamicCluster) askText(name, request string) string {
	reply := c.Node(name).Ask("c1", c.lastID.Add(1), request[1:len(request)-1])
	return string((<-reply).Text())
}

// wantText checks that the reply to a request contains a text.
func (c *dynamicCluster) wantText(name, request, text string) {
	c.t.Helper()
	if got := c.askText(name, request); !strings.Contains(got, text) {
		c.t.Fatalf("%s at %s: got %s, want %s", request, name, got, text)
	}
}

// join starts a node with an incarnation, and adds it as a voter.
func (c *dynamicCluster) join(name, incarnation string) {
	c.t.Helper()
	c.launchAs(name, incarnation)
	id := backend.MemberID(name, incarnation)
	c.wantText("n1", `{"type":"add_voter","node":"`+id+`","address":"`+name+`:1"}`, "add_voter_ok")
}

// wantReported checks the members that a node has reported to its front end.
func (c *dynamicCluster) wantReported(name, want string) {
	c.t.Helper()
	time.Sleep(200 * time.Millisecond)
	if got, _ := c.reported.Load(name); got != want {
		c.t.Fatalf("%s has reported %q, want %s", name, got, want)
	}
}
