package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/members"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/workload"
)

// cluster is the nodes of one test, on the test bench's network. It implements load.Cluster.
type cluster struct {
	*process.Cluster
	board *members.Board // the nodes' replies to status
}

// startCluster starts the nodes, which log into dir. It calls fail if a node crashes or violates
// the protocol.
func startCluster(
	ctx context.Context, program string, size int, seed uint64, dir string, fail func(error),
) (*cluster, error) {
	var nodes []string
	for i := range size {
		nodes = append(nodes, fmt.Sprint("n", i))
	}
	now := clock.New()
	c, err := process.Start(ctx, process.Config{
		Nodes: nodes, Launch: process.Program(program, "GOMAXPROCS=1"),
		Network: network.Config{
			Clock: now, Sleep: clock.SleepExactly, Seed: seed,
			Delay: network.Delay{Mean: latency, Dist: network.DistConstant},
		},
		LogDir: dir, LogLimit: 1 << 20, NoServices: true,
		Fail: fail, Note: func(v *protocol.Violation) { fail(v) }, Warn: func(string) {},
	})
	return &cluster{c, &members.Board{Now: now.Now}}, err
}

// Nodes returns the names of the nodes.
func (c *cluster) Nodes() []string { return c.Config.Nodes }

// Connect connects a new client to a node.
func (c *cluster) Connect(node string) (string, workload.RoundTrip) {
	client := c.Net.AddClient()
	return client.ID, func(ctx context.Context, request []byte) ([]byte, error) {
		return client.RoundTrip(ctx, node, request)
	}
}

// Heal does nothing, because a test ends with its faults.
func (c *cluster) Heal(context.Context) error { return nil }

// leader polls all nodes, and returns the one that has led in the highest term so far, or "".
func (c *cluster) leader(ctx context.Context) string {
	members.AskAll(ctx, members.NewAskers(c.Net, c.Nodes(), c.board), clientTimeout)
	claims := map[string]members.Sample{}
	for _, s := range c.board.All() {
		if s.Role == "leader" {
			claims[s.Node] = s
		}
	}
	return members.LeaderOf(claims)
}

// byRole waits for the first election, and returns the nodes with the leader first.
func (c *cluster) byRole(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, 10*time.Second,
		errors.New("no node has answered status as the leader"))
	defer cancel()
	for clock.Sleep(ctx, 100*time.Millisecond) {
		if i := slices.Index(c.Nodes(), c.leader(ctx)); i >= 0 {
			return slices.Concat(c.Nodes()[i:], c.Nodes()[:i]), nil
		}
	}
	return nil, context.Cause(ctx)
}

// followsFor polls the nodes for the given time, and reports whether node never became the leader.
func (c *cluster) followsFor(ctx context.Context, node string, d time.Duration) bool {
	for end := time.Now().Add(d); time.Now().Before(end) && ctx.Err() == nil; {
		clock.Sleep(ctx, min(members.WatchPeriod, time.Until(end)))
		if c.leader(ctx) == node {
			return false
		}
	}
	return true
}
