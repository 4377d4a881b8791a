package compat_test

import (
	"flag"
	"fmt"
	"os"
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
	old := buildRelease(t, compat.Release{Commit: compat.OldestPeer})
	testRollingUpgrade(t, old, *upgradeTo)
	testJoins(t, old, *upgradeTo)
	testWitnesses(t, old, *upgradeTo)
}

func testRollingUpgrade(t *testing.T, old, current string) {
	c := startUpgrade(t, old)
	n1, n2, n3 := c.nodes[0], c.nodes[1], c.nodes[2]
	n4 := c.Rig.NewNode(n1.Config, "n4", c.Rig.Address())
	n4.Program = current

	c.restart(n1, current, n2) // a new node catches up with an old leader
	c.restart(n3, old, n1)     // and an old node with a new leader
	c.wantComparison(current, "n1, n2 and n3 had the same state")
	c.restart(n2, current, n2) // the old leader itself stops
	c.restart(n3, current, n1)

	n4.Flags = n4.JoinFlags(n3.Address)
	c.Must(n4.Start())
	c.nodes = append(c.nodes, n4)
	c.load.Add(n4.Address)
	c.Must(c.Rig.Client.WaitVoters(n4.Address, c.nodes.Names()...))
	c.restart(n1, current, n4) // its --peers still lacks n4
	c.wantComparison(current, "n1, n2, n3 and n4 had the same state")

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

// skipOutsideCI skips a test that cannot run here. CI must run every test, so there the test fails.
func skipOutsideCI(t testing.TB, format string, args ...any) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}
