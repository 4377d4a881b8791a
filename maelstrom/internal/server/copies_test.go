package server

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/datadir"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/raft"
)

var threeNodes = []string{"n1", "n2", "n3"}

// copyOf copies the disk of a node.
func (c *raftCluster) copyOf(disk *raftDisk) *raftDisk {
	c.Helper()
	copied := &raftDisk{dir: filepath.Join(memdir.New(c), "copy"), voters: disk.voters}
	saved, _ := disk.log.Load()
	update := raft.Update{HardState: &saved.HardState, Entries: saved.Entries}
	c.must(copied.log.Write(update))
	c.must(os.CopyFS(copied.dir, os.DirFS(disk.dir)))
	return copied
}

// inRecordedCluster runs a test once all of n1, n2 and n3 know each other's addresses.
func inRecordedCluster(t *testing.T, test func(c *raftCluster)) {
	inRaftCluster(t, "n1 n2 n3", nil, func(c *raftCluster) {
		for _, name := range threeNodes {
			c.awaitMembers(name, "n1 n2 n3")
		}
		test(c)
	})
}

// endAll stops n1, n2 and n3, and returns their disks.
func (c *raftCluster) endAll() map[string]*raftDisk {
	disks := map[string]*raftDisk{}
	for _, name := range threeNodes {
		disks[name] = c.end(name)
	}
	return disks
}

// expectNoService fails the test if a node acknowledges a write within ten seconds.
func (c *raftCluster) expectNoService(name string) {
	c.Helper()
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end); time.Sleep(time.Second) {
		if !c.call(name, `{"type":"write","key":"stray","value":1}`).IsError() {
			c.Fatalf("%s has acknowledged a write", name)
		}
	}
}

func (c *raftCluster) expectValue(p *raftProcess, key, value string) {
	c.Helper()
	c.processes[p.name] = p
	if got := c.succeed(p.name, `{"type":"read","key":"`+key+`"}`); !strings.Contains(got, value) {
		c.Errorf("%s reads %s, want %s", p.name, got, value)
	}
}

// Two copies of three run at new addresses. They serve, and never get a link with the original,
// although their membership has the address of its n3. A node that joins the copy belongs to it.
func TestCopyOfClusterIsFork(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		disks := c.endAll()
		for _, name := range threeNodes[:2] {
			copied := c.copyOf(disks[name])
			c.start(launch{name: name, peers: threeNodes, site: "test-", disk: copied})
		}
		copy1 := c.processes["n1"]
		c.succeed("n1", `{"type":"write","key":"first","value":"copy"}`)
		n3 := c.start(launch{name: "n3", disk: disks["n3"]})
		c.expectNoService("n3")
		if got := copy1.mesh.Status()["n3"]; got.Sends || got.Receives {
			c.Errorf("the copy has a link with the original: %+v", got)
		}
		c.start(launch{name: "n4", join: []string{"test-n1:4000"}})
		c.expectValue(c.processes["n4"], "first", `"copy"`)
		c.expectValue(c.start(launch{name: "n4", disk: c.end("n4")}), "first", `"copy"`)

		c.start(launch{name: "n1", disk: disks["n1"]})
		c.expectValue(n3, "first", `"value":1`)
	})
}

// A node that was given a wrong --peers has met no node of its fork, so it can return.
func TestUnfinishedForkIsUndone(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		disk := c.end("n1")
		n1 := c.start(launch{name: "n1", peers: threeNodes, site: "wrong-", disk: disk})
		c.awaitLog(n1, "for a peer that has moved with the same --peers")
		c.end("n1")
		n1 = c.start(launch{name: "n1", peers: threeNodes, disk: disk})
		c.expectValue(n1, "first", `"value":1`)
	})
}

// The directory that a move leaves behind does not make a quorum with a node that has missed a
// write. It stops, and remembers that where no peer can tell it again.
func TestDirectoryLeftBehindIsSuperseded(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		old := c.end("n2")
		c.start(launch{name: "n2", address: "new:4000", disk: c.copyOf(old)})
		c.awaitMembers("n3", "n1 n2=new:4000 n3")
		disk3 := c.end("n3")
		c.succeed("n1", `{"type":"write","key":"kept","value":7}`)
		disk1 := c.end("n1")
		c.end("n2")

		c.start(launch{name: "n3", disk: disk3})
		c.expectExit(c.start(launch{name: "n2", disk: old}), "has been superseded")
		c.expectValue(c.start(launch{name: "n1", disk: disk1}), "kept", "7")
		c.end("n1")
		c.end("n3")
		c.expectExit(c.start(launch{name: "n2", disk: old}), "records a conflict")
	})
}

// While n3 does not know of a move, it could make a quorum with the old directory. So the moved
// node does not vote until n3 returns, even after a restart, or until the operator vouches for it.
func TestMoveWaitsForHalfOfTheVoters(t *testing.T) {
	for name, vouches := range map[string]bool{"n3 returns": false, "operator vouches": true} {
		t.Run(name, func(t *testing.T) {
			inRecordedCluster(t, func(c *raftCluster) {
				disk3, disk2 := c.end("n3"), c.end("n2")
				moved := launch{name: "n2", address: "new:4000", disk: disk2}
				for range 2 {
					n2 := c.start(moved)
					c.expectNoService("n1")
					if got := n2.mesh.Waiting(); got != "for 1 of n3 to record its move" {
						c.Errorf("n2 waits %q", got)
					}
					c.end("n2")
				}
				if !vouches {
					c.start(launch{name: "n3", disk: disk3})
				} else if err := os.Remove(filepath.Join(disk2.dir, "move.json")); err != nil {
					c.Fatal(err)
				}
				c.expectValue(c.start(moved), "first", `"value":1`)
			})
		})
	}
}

// A copy from before a restart is superseded, at the node's own address and at any other, and the
// original goes on.
func TestOldCopyIsSuperseded(t *testing.T) {
	for _, address := range []string{"n2:4000", "new:4000"} {
		t.Run(address, func(t *testing.T) {
			inRecordedCluster(t, func(c *raftCluster) {
				disk := c.end("n2")
				old := c.copyOf(disk)
				c.expectValue(c.start(launch{name: "n2", disk: disk}), "first", "1")
				c.end("n2")
				c.expectExit(c.start(launch{name: "n2", address: address, disk: old}), "superseded")
				c.expectValue(c.start(launch{name: "n2", disk: disk}), "first", "1")
			})
		})
	}
}

// A peer that has missed several starts of a node still accepts it.
func TestPeerMissesSeveralRuns(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		disk3 := c.end("n3")
		for range 3 {
			c.expectValue(c.start(launch{name: "n2", disk: c.end("n2")}), "first", "1")
		}
		c.end("n1")
		c.expectValue(c.start(launch{name: "n3", disk: disk3}), "first", "1")
	})
}

// A node that has joined refuses the old directory of a member that it has never met.
func TestRunsSpreadToNewMembers(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		disk := c.end("n2")
		old := c.copyOf(disk)
		c.expectValue(c.start(launch{name: "n2", disk: disk}), "first", "1")
		c.end("n2")
		c.join("n4", "n1")
		c.awaitMembers("n4", "n1 n2 n3 n4")
		time.Sleep(time.Second)
		c.end("n1")
		c.end("n3")
		n2 := c.start(launch{name: "n2", disk: old})
		c.awaitLog(n2, "n4 knows another copy of the directory of n2")
		if got := c.processes["n4"].mesh.Status()["n2"]; got.Sends || got.Receives {
			c.Errorf("n4 has a link with the old directory: %+v", got)
		}
	})
}

// A copy of a running node does not wait to take its place.
func TestCopyOfRunningNodeStops(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		disk := c.end("n2")
		live := c.copyOf(disk)
		original := c.start(launch{name: "n2", disk: disk})
		c.expectValue(original, "first", "1")
		time.Sleep(time.Second)
		live.dir = filepath.Join(memdir.New(c), "live")
		c.must(os.CopyFS(live.dir, os.DirFS(disk.dir)))
		twin := c.start(launch{name: "n2", address: "new:4000", disk: live})
		c.expectExit(twin, "which is running")
		c.expectValue(original, "first", "1")
	})
}

// A founder that has started a second cluster stops when the first one dials it, and stays stopped.
func TestSecondClusterStops(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		c.grow("n1 n2", "n2")
		disk := c.end("n2")
		c.end("n1")
		n1 := c.start(alone)
		c.succeed("n1", `{"type":"write","key":"x","value":1}`)

		c.start(launch{name: "n2", disk: disk})
		c.expectExit(n1, "started a second cluster")
		c.end("n2")
		c.expectExit(c.start(launch{name: "n1", disk: n1.disk}), "started a second cluster")

		c.must(os.Remove(filepath.Join(n1.disk.dir, mesh.ConflictFile)))
		n1 = c.start(launch{name: "n1", disk: n1.disk})
		c.grow("n1 n3", "n3") // a cluster of several only refuses a stray node
		c.start(launch{name: "n2", disk: disk})
		time.Sleep(2 * time.Second)
		if got := n1.readiness(); got != "ready" {
			c.Errorf("readyz: %s", got)
		}
	})
}

// A node of another cluster that has a wrong address in --peers does not stop a cluster of one.
func TestWrongPeersStopNoOtherCluster(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		c.end("n1")
		other := c.start(launch{name: "n1", peers: []string{"n1"}, site: "other-"})
		c.succeed("n1", `{"type":"write","key":"x","value":1}`)
		c.start(launch{
			name: "n2", address: "n2:4000", peers: threeNodes, site: "other-", disk: c.end("n2"),
		})
		time.Sleep(5 * time.Second)
		c.expectValue(other, "x", "1")
	})
}

// An empty founder that has been refused starts no cluster when the members no longer dial it. It
// can still join.
func TestRefusedFounderStaysRefused(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		c.grow("n1 n2 n3", "n2", "n3")
		c.end("n1")
		n1 := c.start(alone)
		c.expectExit(n1, "n1 has lost its data")
		c.succeed("n2", `{"type":"remove","node":"n1"}`)
		time.Sleep(time.Second)
		restarted := c.start(launch{name: "n1", peers: alone.peers, disk: n1.disk})
		c.expectExit(restarted, "has lost its data")

		c.start(launch{name: "n1", join: []string{"n2:4000"}, disk: n1.disk})
		c.awaitMembers("n1", "n1 n2 n3")
		c.expectValue(c.start(launch{name: "n1", disk: c.end("n1")}), "first", "1")
	})
}

// An initial voter that has kept its identity and lost its log does not return as a voter.
func TestFounderWithoutLogIsRefused(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		disk := &raftDisk{dir: c.end("n3").dir}
		c.expectExit(c.start(launch{name: "n3", peers: threeNodes, disk: disk}), "no readable log")
	})
}

// A node with the data of another cluster stops, for as long as it has that --join.
func TestJoinWithDataOfAnotherCluster(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		c.start(launch{name: "n4", peers: []string{"n4"}})
		c.succeed("n4", `{"type":"write","key":"own","value":4}`)
		joining := launch{name: "n4", join: []string{"n1:4000", "down:4000"}, disk: c.end("n4")}
		c.expectExit(c.start(joining), "n4 has the data of another cluster")
		disks := c.endAll()
		c.expectExit(c.start(joining), "records a conflict")
		c.expectValue(c.start(launch{name: "n4", disk: joining.disk}), "own", "4")

		c.end("n4")
		n4 := c.start(joining) // no address answers yet
		c.expectNoService("n4")
		if got := n4.readiness(); !strings.Contains(got, "leave out --join") {
			c.Errorf("readyz: %s", got)
		}
		c.start(launch{name: "n1", disk: disks["n1"]})
		c.expectExit(n4, "n4 has the data of another cluster")
	})
}

// An empty node at an address that a fork still dials does not take the fork's word against the
// original, which it then joins.
func TestJoinerIgnoresForkThatDialsIt(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		disks := c.endAll()
		for _, name := range threeNodes[1:] {
			copied := c.copyOf(disks[name])
			c.start(launch{name: name, peers: threeNodes, site: "test-", disk: copied})
		}
		c.awaitMembers("n2", "n1 n2=test-n2:4000 n3=test-n3:4000")
		n1 := c.start(launch{name: "n1", join: []string{"n2:4000"}, change: func(cfg *config) {
			cfg.dial = c.network.dialFrom("held")
			c.network.cut("held", "n2:4000", true)
		}})
		time.Sleep(2 * time.Second)
		n2 := c.start(launch{name: "n2", disk: disks["n2"]})
		n3 := c.start(launch{name: "n3", disk: disks["n3"]})
		c.succeed("n2", `{"type":"remove","node":"n1"}`)
		c.network.cut("held", "n2:4000", false)
		for _, p := range []*raftProcess{n1, n2, n3} {
			c.awaitMembers(p.name, "n1 n2 n3")
			c.expectValue(p, "first", "1")
		}
	})
}

// The members whose --join names a wiped founder stop that node, and not themselves.
func TestJoinAddressOfSecondClusterStopsNoMember(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		c.grow("n1 n2 n3", "n2", "n3")
		c.awaitMembers("n2", "n1 n2 n3")
		disks := c.endAll()
		n1 := c.start(alone)
		c.succeed("n1", `{"type":"write","key":"x","value":1}`)
		c.network.cut("n2", "n3:4000", true)
		n2 := c.start(launch{name: "n2", join: []string{"n1:4000"}, disk: disks["n2"]})
		c.expectExit(n1, "started a second cluster")
		c.network.cut("n2", "n3:4000", false)
		c.start(launch{name: "n3", join: []string{"n1:4000"}, disk: disks["n3"]})
		c.expectValue(n2, "first", "1")
	})
}

// A restored node acknowledges nothing at the address of a member.
func TestRestoredNodeAtAddressOfMemberStops(t *testing.T) {
	for _, voters := range [][]string{{"n1"}, {"n1", "n8", "n9"}} {
		t.Run(strings.Join(voters, ","), func(t *testing.T) {
			inRecordedCluster(t, func(c *raftCluster) {
				c.end("n1")
				for _, name := range voters {
					disk := &raftDisk{dir: memdir.New(c), voters: voters}
					identity := mesh.RestoredIdentity("o")
					c.must(datadir.ReplaceFile(disk.dir, mesh.RestoredIdentityFile, identity))
					c.start(launch{name: name, peers: voters, disk: disk})
				}
				c.expectNoService("n1")
				c.expectExit(c.processes["n1"], "started a second cluster")
			})
		})
	}
}

// A node whose --peers has other addresses for the same nodes, such as host names, has moved alone.
func TestRespelledPeersAreNoFork(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		alias := func(cfg *config) {
			cfg.dial = func(ctx context.Context, address string) (net.Conn, error) {
				return c.network.dialFrom("n1")(ctx, strings.TrimPrefix(address, "dns-"))
			}
		}
		n1 := c.start(launch{
			name: "n1", peers: threeNodes, site: "dns-", disk: c.end("n1"), change: alias,
		})
		c.expectValue(n1, "first", "1")
		if fork := n1.mesh.Fork(); fork != "" {
			c.Errorf("n1 belongs to the fork %s", fork)
		}
	})
}

// A node that joins a local cluster learns its identities, by which status recognizes it. A copy of
// that cluster does not reach the node before it knows that it is a fork.
func TestLocalClusterWithJoinedNode(t *testing.T) {
	asLocal := func(cfg *config) { cfg.bootstrap = false }
	inRaftCluster(t, "n1 n2 n3", asLocal, func(c *raftCluster) {
		n4 := c.join("n4", "n1")
		for _, name := range append(threeNodes[:3:3], "n4") {
			c.awaitMembers(name, "n1 n2 n3 n4")
		}
		if got := n4.mesh.Identities(); len(got) != 4 {
			c.Errorf("n4 knows the identities %v", got)
		}
		slowStart := func(cfg *config) {
			start := cfg.own.Start
			cfg.own.Start = func(cluster backend.Cluster) (backend.Backend, error) {
				defer time.Sleep(time.Second)
				return start(cluster)
			}
		}
		disks := c.endAll()
		for _, name := range threeNodes {
			c.start(launch{
				name: name, peers: threeNodes, site: "test-", isLocal: true, change: slowStart,
				disk: c.copyOf(disks[name]),
			})
		}
		c.succeed("n1", `{"type":"write","key":"first","value":"copy"}`)
		c.endAll()
		for _, name := range threeNodes {
			c.start(launch{name: name, peers: threeNodes, isLocal: true, disk: disks[name]})
		}
		time.Sleep(2 * time.Second)
		for _, name := range threeNodes {
			c.expectValue(c.processes[name], "first", `"value":1`)
		}
	})
}
