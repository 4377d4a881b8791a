package server

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"maelraft/maelstrom/internal/backend"
)

// alone is the command line of a node that starts a cluster by itself, with an empty disk.
var alone = launch{name: "n1", peers: []string{"n1"}}

// grow adds voters through n1.
func (c *raftCluster) grow(want string, names ...string) {
	c.Helper()
	for _, name := range names {
		c.join(name, "n1")
	}
	for _, name := range names {
		c.awaitMembers(name, want)
	}
}

// readiness returns the text of /readyz.
func (p *raftProcess) readiness() string {
	routes, response := http.NewServeMux(), httptest.NewRecorder()
	p.probes().Register(routes)
	routes.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/readyz", nil))
	return strings.TrimSpace(response.Body.String())
}

// The only initial voter loses its disk, and restarts with its first command line. It starts no
// second cluster, whether the members know its first incarnation or a later one.
func TestFounderWithoutDataIsRejected(t *testing.T) {
	inRaftCluster(t, "n1", nil, func(c *raftCluster) {
		c.grow("n1 n2 n3", "n2", "n3")
		c.end("n1")
		c.expectExit(c.start(alone), "n1 has lost its data")

		c.succeed("n2", `{"type":"remove","node":"n1"}`)
		c.join("n1", "n2")
		c.awaitMembers("n1", "n1 n2 n3")
		c.end("n1")
		c.expectExit(c.start(alone), "n1 has lost its data")
	})
}

// A node misses the replacement of all other members, and returns at a new address. It finds them
// through --peers, and drops the other nodes of that list once it has a leader.
func TestNodeThatIsBehindDialsItsPeers(t *testing.T) {
	inRaftCluster(t, "n1 n2 n3", nil, func(c *raftCluster) {
		c.awaitMembers("n1", "n1 n2 n3")
		disk := c.end("n1")
		c.join("n4", "n2")
		c.awaitMembers("n4", "n1 n2 n3 n4")
		c.join("n5", "n2")
		c.awaitMembers("n5", "n1 n2 n3 n4 n5")
		for _, name := range []string{"n2", "n3"} {
			c.succeed("n4", `{"type":"remove","node":"`+name+`"}`)
			c.end(name)
		}
		n1 := c.start(launch{
			name: "n1", address: "new:4000", peers: []string{"n1", "n2", "n4", "n5"}, disk: disk,
		})
		c.awaitMembers("n1", "n1=new:4000 n4 n5")
		c.eventually("n1 stops dialing n2", func() bool { return !n1.mesh.IsPeer("n2") })
	})
}

// A node reports a new position when its log reaches a new term, although its members are the same.
func TestPositionFollowsTheTerm(t *testing.T) {
	terms := make(chan uint64, 100)
	watch := func(c *config) {
		start := c.own.Start
		c.own.Start = func(cluster backend.Cluster) (backend.Backend, error) {
			report := cluster.MembersChanged
			cluster.MembersChanged = func(at backend.Position, members []backend.Member) {
				terms <- at.Term
				report(at, members)
			}
			return start(cluster)
		}
	}
	latest := func() (term uint64) {
		for len(terms) > 0 {
			term = max(term, <-terms)
		}
		return term
	}
	inRaftCluster(t, "n1 n2", watch, func(c *raftCluster) {
		c.awaitMembers("n1", "n1 n2")
		c.awaitMembers("n2", "n1 n2")
		before := latest()
		c.succeed("n1", `{"type":"transfer"}`)
		c.eventually("a later term is reported", func() bool { return latest() > before })
	})
}
