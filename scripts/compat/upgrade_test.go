package compat_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/scripts/compat"
	"maelraft/scripts/rig"
)

var upgradeTo = flag.String("upgrade-to", "", "absolute path of the `program` to upgrade to")

// snapshotEntries is small, so that a node that was down needs a snapshot.
const snapshotEntries = "40"

// upgradeCluster is three nodes under load, which keep their flags whichever program runs them.
type upgradeCluster struct {
	*testing.T
	rig        *rig.Rig
	client     *rig.Client
	load       *rig.Load
	addresses  map[string]string
	newAddress string // of n4, which joins
	nodes      map[string]*rig.Process
}

func TestRollingUpgrade(t *testing.T) {
	if *upgradeTo == "" {
		t.Skip("make compat runs this test")
	}
	releases, err := compat.Releases()
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range releases[1:] { // d6e2edc has no rolling upgrade
		t.Run(release.Commit, func(t *testing.T) { testRollingUpgrade(t, release) })
	}
}

func testRollingUpgrade(t *testing.T, release compat.Release) {
	old, current := buildRelease(t, release), *upgradeTo
	c := startUpgradeCluster(t, old)

	c.restart("n1", current, "n2") // a new node catches up with an old leader
	c.restart("n3", old, "n1")     // and an old node with a new leader
	c.wantComparison(current, "Not compared: n2 and n3 (an earlier release).")
	c.restart("n2", current, "n2") // the old leader itself stops
	if release.Commit == "87d5c25" {
		// That release cannot read a membership with addresses.
		c.refuseJoin(current, "n1", "runs on n3")
		c.refuseJoin(current, "n3", "runs an old release")
	}
	c.restart("n3", current, "n1")

	c.start("n4", current, "--listen", c.newAddress, "--join", c.addresses["n3"])
	c.addresses["n4"] = c.newAddress
	c.load.Add(c.newAddress)
	c.must(c.client.WaitVoters(c.newAddress, "n1", "n2", "n3", "n4"))
	c.restart("n1", current, "n4") // its --peers still lacks n4
	c.wantComparison(current, "n1, n2, n3 and n4 had the same state")

	c.load.Stop()
	for _, address := range c.addresses {
		c.must(c.client.Verify(address, c.load.Acknowledged()))
	}
	c.must(c.load.CheckHistory(c.rig, current))
	t.Logf("all %d acknowledged writes are on every node", len(c.load.Acknowledged()))
}

// buildRelease builds a release from the history of this clone, and returns the program.
func buildRelease(t *testing.T, release compat.Release) string {
	const root = "../.."
	if !release.InClone(root) {
		skipOutsideCI(t, "this clone lacks commit %s; git fetch --unshallow gets it",
			release.Commit)
	}
	dir := t.TempDir()
	if err := release.Unpack(root, dir); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(dir, "maelraft")
	build := exec.Command("go", "build", "-C", dir, "-buildvcs=false", "-o", program, ".")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", build, err, out)
	}
	return program
}

func startUpgradeCluster(t *testing.T, program string) *upgradeCluster {
	r := rig.New(t.TempDir())
	t.Cleanup(r.Close)
	c := &upgradeCluster{
		T: t, rig: r, client: rig.NewClient(nil), nodes: map[string]*rig.Process{},
		addresses:  map[string]string{"n1": r.Address(), "n2": r.Address(), "n3": r.Address()},
		newAddress: r.Address(),
	}
	for name := range c.addresses {
		c.start(name, program, "--peers", c.peers())
	}
	c.load = rig.StartLoad(c.client, slices.Collect(maps.Values(c.addresses))...)
	t.Cleanup(c.load.Stop)
	for _, address := range c.addresses {
		c.must(c.load.WaitWrites(address, 20))
	}
	return c
}

func (c *upgradeCluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatalf("%v\n%s", err, c.rig.Logs())
	}
}

func (c *upgradeCluster) peers() string {
	var list []string
	for _, name := range []string{"n1", "n2", "n3"} {
		list = append(list, name+"="+c.addresses[name])
	}
	return strings.Join(list, ",")
}

func (c *upgradeCluster) start(name, program string, flags ...string) {
	c.Helper()
	argv := slices.Concat([]string{program, "serve", "--id", name}, flags,
		[]string{"--", "--snapshot-entries", snapshotEntries})
	node, err := c.rig.Start(name, c.rig.Command(argv...))
	c.must(err)
	c.nodes[name] = node
}

// restart transfers the leadership, stops a node while the others serve, and starts it again with
// a program.
func (c *upgradeCluster) restart(name, program, leader string) {
	c.Helper()
	c.transfer(leader)
	c.must(c.nodes[name].Stop())
	other := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[name]
	c.must(c.load.WaitWrites(c.addresses[other], 50))
	c.start(name, program, "--peers", c.peers())
	c.must(c.load.WaitWrites(c.addresses[name], 20))
}

func (c *upgradeCluster) transfer(leader string) {
	c.Helper()
	c.must(rig.Until(func() error {
		return c.client.Ask(c.addresses[leader], rig.Request{"type": "transfer", "node": leader}).Err()
	}))
}

// wantComparison compares the members' states until the result has a text. A member that is behind
// is not compared, but none may ever differ.
func (c *upgradeCluster) wantComparison(program, want string) {
	c.Helper()
	c.must(rig.Until(func() error {
		out, _ := c.rig.Run(program, "status", "--compare", c.addresses["n1"])
		if strings.Contains(out, "differ") {
			c.Fatalf("%s\n%s", out, c.rig.Logs())
		}
		if !strings.Contains(out, want) {
			return fmt.Errorf("status lacks %q:\n%s", want, out)
		}
		return nil
	}))
}

// refuseJoin checks that n4 cannot join through a member, and is told the reason. A member that has
// just been upgraded counts as old until it has connected again, so the reason may name it too.
func (c *upgradeCluster) refuseJoin(program, via, reason string) {
	c.Helper()
	c.must(rig.Until(func() error {
		out, err := c.rig.Run(program, "serve", "--id", "n4", "--listen", c.newAddress,
			"--join", c.addresses[via])
		if err == nil || !strings.Contains(out, reason) {
			return fmt.Errorf("joining through %s: got %v, want a failure with %q\n%s",
				via, err, reason, out)
		}
		return nil
	}))
	reply := c.client.Retry(c.addresses["n1"], rig.Request{"type": "configuration"})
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
