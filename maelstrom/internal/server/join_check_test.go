package server

import (
	"context"
	"net"
	"strings"
	"testing"

	"maelraft/internal/base/datadir"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom/internal/server/mesh"
)

// withAlias makes the address alias:4000 lead to n1, as a load balancer would.
func (c *raftCluster) withAlias(cfg *config) {
	cfg.dial = func(ctx context.Context, address string) (net.Conn, error) {
		return c.network.dialFrom(cfg.name)(ctx, strings.Replace(address, "alias", "n1", 1))
	}
}

func TestSoleVoterServesIfJoinNamesOnlyItself(t *testing.T) {
	for join, serves := range map[string]bool{
		"n1:4000": true, "alias:4000": true, "n1:4000 alias:4000": true,
		"down:4000": false, "n1:4000 down:4000": false, "alias:4000 down:4000": false,
	} {
		t.Run(join, func(t *testing.T) {
			inRaftCluster(t, "n1", nil, func(c *raftCluster) {
				disk := c.end("n1")
				n1 := c.start(launch{
					name: "n1", join: strings.Fields(join), disk: disk, change: c.withAlias,
				})
				if !serves {
					c.expectNoService("n1")
					c.end("n1")
					c.must(n1.err)
					n1 = c.start(launch{name: "n1", disk: disk})
				}
				c.expectValue(n1, "first", `"value":1`)
			})
		})
	}
}

func TestSoleVoterServesWhenItsLoadBalancerReturns(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		c.network.cut("n1", "n1:4000", true)
		join := []string{"alias:4000"}
		n1 := c.start(launch{name: "n1", join: join, disk: c.end("n1"), change: c.withAlias})
		c.expectNoService("n1")
		c.network.cut("n1", "n1:4000", false)
		c.expectValue(n1, "first", `"value":1`)
		if got := n1.readiness(); got != "ready" {
			c.Errorf("readyz: %s", got)
		}
	})
}

// A learner is not needed for a commit, so it does not keep a wrong --join from losing writes.
func TestSoleVoterWithALearnerWaitsForJoin(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		c.succeed("n1", `{"type":"add_learner","node":"n2@0000000000000000","address":"n2:4000"}`)
		c.start(launch{name: "n1", join: []string{"down:4000"}, disk: c.end("n1")})
		c.expectNoService("n1")
	})
}

func TestClusterThatHasShrunkServesWithoutItsJoinAddress(t *testing.T) {
	for _, row := range []struct{ voters, removed, kept string }{
		{"n1 n2", "n2", "n1"},
		{"n1", "n2", "n1"},
		{"n1", "n1", "n2"},
	} {
		t.Run(row.voters+" to "+row.kept, func(t *testing.T) {
			inRaftCluster(t, row.voters, nil, func(c *raftCluster) {
				if row.voters == "n1" {
					c.grow("n1 n2", "n2")
				}
				c.succeed(row.kept, `{"type":"remove","node":"`+row.removed+`"}`)
				c.awaitMembers(row.kept, row.kept)
				c.end(row.removed)
				kept := launch{name: row.kept, join: []string{"down:4000"}, disk: c.end(row.kept)}
				c.expectValue(c.start(kept), "first", `"value":1`)
			})
		})
	}
}

// Under Kubernetes, the address of --join has no backend until the restored node is ready.
func TestRestoredNodeServesBeforeItsJoinAddressAnswers(t *testing.T) {
	inEmptyCluster(t, func(c *raftCluster) {
		disk := &raftDisk{dir: memdir.New(c), voters: []string{"n1"}}
		c.must(datadir.ReplaceFile(disk.dir, mesh.RestoredIdentityFile, mesh.RestoredIdentity("o")))
		c.start(launch{name: "n1", join: []string{"down:4000"}, disk: disk})
		c.succeed("n1", `{"type":"write","key":"x","value":1}`)
	})
}
