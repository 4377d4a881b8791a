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
	releases, err := compat.Releases()
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range releases[1:] { // release 1 has no rolling upgrade
		t.Run(release.String(), func(t *testing.T) {
			old := buildRelease(t, release)
			testRollingUpgrade(t, release, old, *upgradeTo)
			if release == releases[len(releases)-1] {
				testJoins(t, old, *upgradeTo)
				testWitnesses(t, old, *upgradeTo)
			}
		})
	}
}

func testRollingUpgrade(t *testing.T, release compat.Release, old, current string) {
	c := startUpgrade(t, old)
	n1, n2, n3 := c.nodes[0], c.nodes[1], c.nodes[2]
	n4 := c.Rig.NewNode(n1.Config, "n4", c.Rig.Address())
	n4.Program = current

	c.restart(n1, current, n2) // a new node catches up with an old leader
	c.restart(n3, old, n1)     // and an old node with a new leader
	if release.Number < 5 {
		c.wantComparison(current, "Not compared: n2 and n3 (an earlier release).")
	} else {
		c.wantComparison(current, "n1, n2 and n3 had the same state")
	}
	c.restart(n2, current, n2) // the old leader itself stops
	if release.Number == 2 {
		// That release cannot read a membership with addresses.
		c.refuseJoin(n4, n1, "runs on n3")
		c.refuseJoin(n4, n3, "runs an old release")
	}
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

// refuseJoin checks that a node cannot join through a member, and is told the reason. A member that
// has just been upgraded counts as old until it has connected again, so the reason may name it too.
func (c *upgrade) refuseJoin(n, via *rig.Node, reason string) {
	c.Helper()
	c.Must(rig.Until(func() error {
		out, err := c.Rig.Run(n.ServeCommand(n.JoinFlags(via.Address)...)...)
		if err == nil || !strings.Contains(out, reason) {
			return fmt.Errorf("joining through %s: got %v, want a failure with %q\n%s",
				via.Name, err, reason, out)
		}
		return nil
	}))
	reply := c.Rig.Client.Retry(c.nodes[0].Address, rig.Request{"type": "configuration"})
	if got := reply.Configuration; len(got.Voters) != 3 || len(got.Learners) != 0 {
		c.Fatalf("a refused join has changed the members: %+v", reply)
	}
}

// skipOutsideCI skips a test that cannot run here. CI must run every test, so there the test fails.
func skipOutsideCI(t testing.TB, format string, args ...any) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}
