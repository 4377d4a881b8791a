package compat_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"maelraft/scripts/compat"
	"maelraft/scripts/rig"
)

var upgradeTo = flag.String("upgrade-to", "", "absolute path of the `program` to upgrade to")

// snapshotEntries is small, so that a node that was down needs a snapshot.
const snapshotEntries = "40"

// upgrade is a test of nodes under load, which keep their flags whichever program runs them.
type upgrade struct {
	rig.Test
	nodes rig.Cluster
	load  *rig.Load
}

func TestRollingUpgrade(t *testing.T) {
	if *upgradeTo == "" {
		t.Skip("make compat runs this test")
	}
	release, err := compat.Latest()
	if err != nil {
		t.Fatal(err)
	}
	old := buildRelease(t, release)
	testRollingUpgrade(t, old, *upgradeTo)
	testJoins(t, old, *upgradeTo)
	testWitnesses(t, old, *upgradeTo)
}

func testRollingUpgrade(t *testing.T, old, current string) {
	c := startUpgrade(t, old)
	n1, n2, n3 := c.nodes[0], c.nodes[1], c.nodes[2]

	c.restart(n1, current, n2) // a new node catches up with an old leader
	c.join("n4", current, n1)  // which admits another new node
	c.setLimit(n1, 1<<30)
	c.restart(n3, old, n1)      // an old node catches up with a new leader
	n5 := c.join("n5", old, n3) // which admits another old node
	c.setLimit(n3, 1<<29)
	const allEqual = "n1, n2, n3, n4 and n5 had the same state"
	c.wantComparison(current, allEqual)

	c.restart(n2, current, n2) // the old leader itself stops
	c.restart(n3, current, n1)
	c.restart(n5, current, n1)
	c.restart(n1, current, n5) // its --peers still lacks n5
	c.wantComparison(current, allEqual)

	c.load.Stop()
	c.Must(c.nodes.Verify(c.load.Acknowledged()))
	c.Must(c.load.CheckHistory(c.Rig, current))
	t.Logf("all %d acknowledged writes are on every node", len(c.load.Acknowledged()))
}

func startUpgrade(t *testing.T, program string) *upgrade {
	c := &upgrade{Test: rig.NewTest(t)}
	flags := []string{"--snapshot-entries", snapshotEntries}
	config := rig.Config{Program: program, DataDir: "data", NodeFlags: flags}
	c.nodes = c.Rig.NewCluster(config, "n1", "n2", "n3")
	c.Must(c.nodes.Start())
	c.load = rig.StartLoad(c.Rig.Client, c.nodes.Addresses()...)
	t.Cleanup(c.load.Stop)
	for _, n := range c.nodes {
		c.Must(c.load.WaitWrites(n.Address, 20))
	}
	return c
}

// restart transfers the leadership, stops a node while the others serve, and starts it again with
// a program.
func (c *upgrade) restart(n *rig.Node, program string, leader *rig.Node) {
	c.Helper()
	transfer := rig.Request{"type": "transfer", "node": leader.Name}
	c.Must(rig.Until(func() error { return c.Rig.Client.Ask(leader.Address, transfer).Err() }))
	c.Must(n.Stop())
	other := c.nodes[(slices.Index(c.nodes, n)+1)%3]
	c.Must(c.load.WaitWrites(other.Address, 50))
	n.Program = program
	c.Must(n.Start())
	c.Must(c.load.WaitWrites(n.Address, 20))
}

// join adds a node that runs a program, through a member, and sends it a share of the load.
func (c *upgrade) join(name, program string, via *rig.Node) *rig.Node {
	c.Helper()
	n := c.Rig.NewNode(via.Config, name, c.Rig.Address())
	n.Program = program
	n.Flags = n.JoinFlags(via.Address)
	c.Must(n.Start())
	c.nodes = append(c.nodes, n)
	c.load.Add(n.Address)
	c.Must(c.Rig.Client.WaitVoters(n.Address, c.nodes.Names()...))
	c.Must(c.load.WaitWrites(n.Address, 20))
	return n
}

// setLimit sends set_limit, and waits until every node has executed it.
func (c *upgrade) setLimit(via *rig.Node, bytes int) {
	c.Helper()
	c.Must(c.Rig.Client.Retry(via.Address, rig.Request{"type": "set_limit", "bytes": bytes}).Err())
	for _, n := range c.nodes {
		c.Must(rig.Until(func() error {
			status := c.Rig.Client.Ask(n.Address, rig.Request{"type": "status"}).Fields
			if got := status["state_limit_bytes"]; got != float64(bytes) {
				return fmt.Errorf("%s has the limit %v, want %d", n.Name, got, bytes)
			}
			return nil
		}))
	}
}

// wantComparison compares the members' states until the result has a text. A member that is behind
// is not compared, but none may ever differ.
func (c *upgrade) wantComparison(program, want string) {
	c.Helper()
	c.Must(rig.Until(func() error {
		out, _ := c.Rig.Run(program, "status", "--compare", c.nodes[0].Address)
		if strings.Contains(out, "differ") {
			c.Fatalf("%s\n%s", out, c.Rig.Logs())
		}
		if !strings.Contains(out, want) {
			return fmt.Errorf("status lacks %q:\n%s", want, out)
		}
		return nil
	}))
}
