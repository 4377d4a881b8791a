package server

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/join"
)

const (
	readFirst = `{"type":"read","key":"first"}`
	removeN3  = `{"type":"remove","node":"n3"}`
)

// The new node skips addresses that do not answer. Old command lines need not mention it.
func TestJoinAddsVoter(t *testing.T) {
	inRaftCluster(t, "n1 n2 n3", nil, func(c *raftCluster) {
		c.join("n4", "n9", "n4", "n2")
		c.awaitMembers("n1", "n1 n2 n3 n4")
		c.end("n3")
		for _, name := range threeNodes[:2] {
			c.start(launch{name: name, peers: threeNodes, disk: c.end(name)})
		}
		c.succeed("n4", readFirst)
	})
}

// A node that has data starts with --join, without it, and while no member answers.
func TestJoinIsHarmlessWithData(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		c.awaitLog(c.join("n2", "n1"), "joined as a voter")
		c.awaitMembers("n1", "n1 n2")
		before := c.processes["n1"].mesh.Members()
		for _, through := range [][]string{nil, {"n1:4000", "n2:4000"}, {"n9:4000"}} {
			disks := map[string]*raftDisk{"n1": c.end("n1"), "n2": c.end("n2")}
			for name, disk := range disks {
				c.start(launch{name: name, join: through, disk: disk})
			}
			c.succeed("n2", readFirst)
		}
		if after := c.processes["n1"].mesh.Members(); !slices.Equal(after, before) {
			c.Errorf("the members have changed from %v to %v", before, after)
		}
	})
}

func TestJoinWaitsForMajority(t *testing.T) {
	inRaftCluster(t, "n1 n2", nil, func(c *raftCluster) {
		disk := c.end("n2")
		c.awaitLog(c.join("n3", "n1"), "n1 cannot reach a majority")
		c.start(launch{name: "n2", disk: disk})
		c.awaitMembers("n3", "n1 n2 n3")
	})
}

// All initial voters are replaced under their names, and the data survives.
func TestJoinTakesRemovedName(t *testing.T) {
	inRaftCluster(t, "n1 n2 n3", nil, func(c *raftCluster) {
		for i, name := range threeNodes {
			other := threeNodes[(i+1)%3]
			c.end(name)
			c.expectExit(c.join(name, other), "first run 'maelraft member remove")
			c.succeed(other, `{"type":"remove","node":"`+name+`"}`)
			again := launch{name: name, join: []string{addressOf(other)}, disk: c.end(name)}
			c.awaitLog(c.start(again), "joined as a voter")
		}
		c.awaitMembers("n1", "n1 n2 n3")
		c.succeed("n1", readFirst)
	})
}

func TestJoinTakesReservedName(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		c.succeed("n1", `{"type":"add_learner","node":"n2@0000000000000000","address":"n2:4000"}`)
		c.join("n2", "n1")
		c.awaitMembers("n1", "n1 n2")
	})
}

// Neither an initial voter nor a node that has joined returns with its old disk.
func TestJoinDoesNotBringBackRemovedNode(t *testing.T) {
	inRaftCluster(t, "n1 n2 n3", nil, func(c *raftCluster) {
		for range 2 {
			disk := c.end("n3")
			c.succeed("n1", removeN3)
			old := c.start(launch{name: "n3", join: []string{"n1:4000"}, disk: disk})
			c.awaitLog(old, "it has been removed")
			c.awaitMembers("n1", "n1 n2")
			c.end("n3")
			c.awaitLog(c.join("n3", "n1"), "joined as a voter")
		}
	})
}

// An old disk at another address must not redirect the member that now has its name.
func TestRemovedNodeCannotChangeAddress(t *testing.T) {
	inRaftCluster(t, "n1 n2 n3", nil, func(c *raftCluster) {
		c.awaitMembers("n3", "n1 n2 n3")
		disk := c.end("n3")
		c.succeed("n1", removeN3)
		c.awaitLog(c.join("n3", "n1"), "joined as a voter")
		old := c.start(launch{name: "n3", address: "old:1", join: []string{"n1:4000"}, disk: disk})
		c.awaitLog(old, "it has been removed")
		if got := c.members("n1"); got != "n1 n2 n3" {
			c.Errorf("the members are %s", got)
		}
	})
}

// A voter's files are of no use without its log: it has forgotten its votes.
func TestJoinRefusesVoterWithoutLog(t *testing.T) {
	inRaftCluster(t, "n1 n2", nil, func(c *raftCluster) {
		c.awaitLog(c.join("n3", "n1"), "joined as a voter")
		dir := c.end("n3").dir
		restart := func() *raftProcess {
			return c.start(launch{name: "n3", join: []string{"n1:4000"}, disk: &raftDisk{dir: dir}})
		}
		c.expectExit(restart(), "has no readable log")
		c.expectExit(c.start(launch{name: "n4", disk: &raftDisk{dir: dir}}), "belongs to n3")
		c.must(os.Remove(filepath.Join(dir, join.RecordFile)))
		c.expectExit(restart(), "join.json is missing")
	})
}

// The node votes before it can store its promotion.
func TestJoinRefusesUnrecordedVoterWithoutLog(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		l := launch{name: "n2", join: []string{"n1:4000"}}
		interruptions["full disk at the promotion"](c, l)
		c.awaitMembers("n1", "n1 n2")
		l.disk = &raftDisk{dir: c.end("n2").dir}
		c.expectExit(c.start(l), "has no readable log")
	})
}

// interruptions stop a join at each of its steps, and return once it is stuck there.
var interruptions = map[string]func(c *raftCluster, l launch){
	"before the request": func(c *raftCluster, l launch) {
		l.join = []string{"n9:4000"}
		c.awaitLog(c.start(l), "not joined yet")
	},
	"full disk at the admission": func(c *raftCluster, l launch) {
		l.change = failStore(0, false)
		c.expectExit(c.start(l), "no space left")
	},
	"after storing the admission": func(c *raftCluster, l launch) {
		l.change = failStore(0, true)
		c.expectExit(c.start(l), "no space left")
	},
	"full disk at the creation of the log": func(c *raftCluster, l launch) {
		l.change = func(cfg *config) { cfg.own.Start = failToStart }
		c.expectExit(c.start(l), "no space left")
	},
	"full disk after the creation of the log": func(c *raftCluster, l launch) {
		l.change = failStore(1, false)
		c.expectExit(c.start(l), "no space left")
	},
	"before catching up": func(c *raftCluster, l launch) {
		l.address = "unreachable:1"
		l.change = func(cfg *config) { cfg.dial = dialOnce(cfg.dial) }
		p := c.start(l)
		c.network.listen(l.address).Close()
		c.awaitLog(p, "waiting for the leader to connect")
	},
	"full disk at the promotion": func(c *raftCluster, l launch) {
		l.change = failStore(2, false)
		c.awaitLog(c.start(l), "no space left")
	},
}

// failStore lets some writes of the record succeed. The others fail, perhaps after their effect.
func failStore(successes int, hasEffect bool) func(*config) {
	return func(cfg *config) {
		store := cfg.joining.store
		cfg.joining.store = func(text []byte) error {
			if successes--; successes >= 0 {
				return store(text)
			}
			if hasEffect {
				_ = store(text)
			}
			return syscall.ENOSPC
		}
	}
}

func failToStart(backend.Cluster) (backend.Backend, error) { return nil, syscall.ENOSPC }

func dialOnce(dial sockets.Dialer) sockets.Dialer {
	var used atomic.Bool
	return func(ctx context.Context, address string) (net.Conn, error) {
		if used.Swap(true) {
			return nil, errors.New("no route")
		}
		return dial(ctx, address)
	}
}

func TestJoinGoesOnAfterInterruption(t *testing.T) {
	t.Parallel()
	for name, interrupt := range interruptions {
		t.Run(name, func(t *testing.T) {
			inRaftCluster(t, "n1", nil, func(c *raftCluster) {
				l := launch{name: "n2", join: []string{"n1:4000"}}
				interrupt(c, l)
				l.disk = c.end("n2")
				c.awaitLog(c.start(l), "joined as a voter")
				c.awaitMembers("n1", "n1 n2")
				c.succeed("n2", readFirst)
			})
		})
	}
}

// wantNotReady checks the reason that /readyz gives.
func (c *raftCluster) wantNotReady(name, want string) {
	c.Helper()
	routes, reply := http.NewServeMux(), httptest.NewRecorder()
	c.processes[name].probes().Register(routes)
	routes.ServeHTTP(reply, httptest.NewRequest(http.MethodGet, "/readyz", nil))
	if !strings.Contains(reply.Body.String(), want) {
		c.Errorf("/readyz says %q, want %q", reply.Body, want)
	}
}

// Until its log lists it, a joining node has a configuration like that of a removed one.
func TestJoiningNodeIsNotCalledRemoved(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		l := launch{name: "n2", join: []string{"n1:4000"}}
		interruptions["before catching up"](c, l)
		c.wantNotReady("n2", "is joining")
		l.disk = c.end("n2")
		c.awaitLog(c.start(l), "joined as a voter")
		c.succeed("n1", `{"type":"remove","node":"n2"}`)
		time.Sleep(time.Second)
		c.wantNotReady("n2", "has been removed")
	})
}

// A learner that is removed before its promotion stays out.
func TestJoinEndsWithRemoval(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		l := launch{name: "n2", join: []string{"n1:4000"}}
		interruptions["before catching up"](c, l)
		l.disk = c.end("n2")
		c.succeed("n1", `{"type":"remove","node":"n2"}`)
		c.awaitLog(c.start(l), "it has been removed")
		c.awaitMembers("n1", "n1")
		c.wantNotReady("n2", "has been removed")
	})
}

func TestNodeChangesAddress(t *testing.T) {
	inRaftCluster(t, "n1 n2 n3", nil, func(c *raftCluster) {
		c.awaitMembers("n1", "n1 n2 n3")
		c.start(launch{name: "n1", address: "new:1", disk: c.end("n1")})
		c.awaitMembers("n2", "n1=new:1 n2 n3")
		c.end("n3")
		c.start(launch{name: "n2", peers: threeNodes, disk: c.end("n2")}) // with n1's old address
		c.succeed("n2", readFirst)
		c.awaitMembers("n2", "n1=new:1 n2 n3")
	})
}

// A node moves after its peer has. Neither its record nor its --peers has the peer's new address.
func TestMovedNodeUsesAddressesOfMembership(t *testing.T) {
	for name, peers := range map[string][]string{"record": nil, "--peers": {"n1", "n2"}} {
		t.Run(name, func(t *testing.T) {
			inRaftCluster(t, "n1", nil, func(c *raftCluster) {
				c.awaitLog(c.join("n2", "n1"), "joined as a voter")
				c.start(launch{name: "n1", address: "new:1", disk: c.end("n1")})
				c.awaitMembers("n2", "n1=new:1 n2")
				c.start(launch{name: "n2", address: "new:2", peers: peers, disk: c.end("n2")})
				c.awaitMembers("n1", "n1=new:1 n2=new:2")
			})
		})
	}
}

func TestJoinWhileMemberIsDown(t *testing.T) {
	inRaftCluster(t, "n1 n2 n3", nil, func(c *raftCluster) {
		c.awaitMembers("n2", "n1 n2 n3")
		c.end("n3")
		for _, name := range threeNodes[:2] {
			c.start(launch{name: name, peers: threeNodes, disk: c.end(name)})
		}
		c.join("n4", "n2")
		c.awaitMembers("n1", "n1 n2 n3 n4")
	})
}

func TestJoinRefusesOtherCluster(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		other := func(cfg *config) { cfg.linkName = "test of service kafka" }
		c.expectExit(c.start(launch{name: "n2", join: []string{"n1:4000"}, change: other}),
			`this is cluster "test", not "test of service kafka"`)
		c.expectExit(c.join("n2", "n2"), "only this node's own")
	})
}

// An address of another cluster ends the join only if no other address is left. A refusal by the
// node's own cluster ends it at once.
func TestJoinSkipsAddressThatRefuses(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		for _, name := range []string{"x1", "x2"} {
			other := func(cfg *config) { cfg.linkName = "other" }
			c.start(launch{name: name, peers: []string{name}, change: other})
			c.succeed(name, `{"type":"barrier"}`)
		}
		refused := c.join("n2", "x1", "x2")
		c.expectExit(refused, `through x1:4000: this is cluster "other"`)
		c.expectExit(refused, `through x2:4000: this is cluster "other"`)

		disk := c.end("n1")
		waiting := c.join("n2", "x1", "n1")
		c.awaitLog(waiting, "through=n1:4000")
		c.start(launch{name: "n1", disk: disk})
		c.awaitLog(waiting, "joined as a voter")

		impostor := launch{name: "n2", address: "new:1", join: []string{"n1:4000", "n9:4000"}}
		c.expectExit(c.start(impostor), "n2 is already a member")
	})
}

func TestJoinNeedsNodeCertificate(t *testing.T) {
	dir := t.TempDir()
	with := func(credentials *sockets.Credentials) func(*config) {
		return func(cfg *config) { cfg.credentials, cfg.dial = credentials, buffer(cfg.dial) }
	}
	first := func(cfg *config) {
		certify(t, dir, "n1=n1", "n2=n2", "n3=n3")
		with(sockets.NodeCredentials(dir, "n1"))(cfg)
	}
	inRaftCluster(t, "n1", first, func(c *raftCluster) {
		l := launch{name: "n2", join: []string{"n1:4000"}}
		for reason, credentials := range map[string]*sockets.Credentials{
			"the certificate belongs to a client": sockets.ClientCredentials(dir),
			"the certificate belongs to n3":       sockets.NodeCredentials(dir, "n3"),
			"say --tls":                           nil,
		} {
			l.change = with(credentials)
			c.expectExit(c.start(l), reason)
		}
		c.awaitMembers("n1", "n1")
		l.change = with(sockets.NodeCredentials(dir, "n2"))
		c.start(l)
		c.awaitMembers("n1", "n1 n2")
	})
}

func TestJoinOptions(t *testing.T) {
	for want, o := range map[string]Options{
		"instead of --local":        {Local: 3, Join: []string{"n1:4000"}},
		"does not work with --bin":  {ID: "n2", Bin: "program", Join: []string{"n1:4000"}},
		`"n1" is not an address`:    {ID: "n2", Join: []string{"n1"}},
		"as in --advertise db1:400": {ID: "n2", Listen: "0.0.0.0:4000", Join: []string{"n1:4000"}},
	} {
		o.ClientTimeout, o.ClusterName, o.DataDir = 1000, "test", t.TempDir()
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
