package server

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/mesh"
)

// linkedNode is an in-process node that a test starts and stops, and whose membership it sets.
type linkedNode struct {
	*member
	calls *logText
	stop  func()
}

// inNetwork runs a test that starts its own nodes.
func inNetwork(t *testing.T, test func(c *testCluster)) { inCluster(t, 0, nil, test) }

// startAt starts the node with a member ID at an address. It has data of a cluster that began with
// n1 and n2, and no --peers.
func (c *testCluster) startAt(id, address string, changes ...func(*config)) linkedNode {
	name, incarnation := backend.SplitID(id)
	cfg := c.network.configOf(name, address)
	cfg.incarnation = incarnation
	n := linkedNode{calls: &logText{}}
	inProcess(n.calls)(&cfg)
	cfg.identity.ID, cfg.own.Founders = "id-of-"+strings.ReplaceAll(id, "@", "-"), []string{"n1", "n2"}
	for _, change := range changes {
		change(&cfg)
	}
	n.member = newMember(cfg)
	l := c.network.listen(address)
	n.stop = start(c.Context(), func(ctx context.Context) { _ = n.serve(ctx, l, func() {}) })
	c.stops = append(c.stops, n.stop)
	time.Sleep(time.Millisecond)
	return n
}

// report has the node report a membership, whose members are written as ID=ADDRESS, and waits for
// the links.
func (n linkedNode) report(index uint64, members ...string) {
	n.reportAt(backend.Position{Term: 1, Index: index}, members...)
}

func (n linkedNode) reportAt(at backend.Position, members ...string) {
	var all []backend.Member
	for _, text := range members {
		id, address, _ := strings.Cut(text, "=")
		name, _ := backend.SplitID(id)
		all = append(all, backend.Member{Name: name, ID: id, Address: address})
	}
	n.backend().(recorder).cluster.MembersChanged(at, all)
	time.Sleep(2 * sockets.DialTimeout)
}

// reaches reports whether a message to a node's name arrives at that node.
func (n linkedNode) reaches(peer linkedNode) bool {
	before := strings.Count(peer.calls.String(), "receive "+n.name)
	n.mesh.Send(peer.name, []byte(`{"type":"x"}`))
	time.Sleep(mesh.PingInterval)
	return strings.Count(peer.calls.String(), "receive "+n.name) > before
}

func (c *testCluster) wantLinked(a, b linkedNode, want bool) {
	c.Helper()
	if there, back := a.reaches(b), b.reaches(a); there != want || back != want {
		c.Errorf("%s → %s: %v, back: %v; want %v\n%v\n%v",
			a.name, b.name, there, back, want, a.mesh.Status(), b.mesh.Status())
	}
}

func (c *testCluster) wantPeers(n linkedNode, want ...string) {
	c.Helper()
	if got := slices.Sorted(maps.Keys(n.mesh.Status())); !slices.Equal(got, want) {
		c.Errorf("%s has links with %v, want %v", n.name, got, want)
	}
}

func (c *testCluster) wantLinkError(n linkedNode, peer, want string) {
	c.Helper()
	if got := n.mesh.Status()[peer].Error; !strings.Contains(got, want) {
		c.Errorf("%s → %s: got %q, want %q", n.name, peer, got, want)
	}
}

func withPeers(addresses map[string]string) func(*config) {
	return func(c *config) {
		c.peers = addresses
		maps.Copy(c.addresses, addresses)
		c.nodes = slices.Sorted(maps.Keys(c.addresses))
	}
}

// Links follow the membership. A removed node keeps its link for as long as it is connected, so
// that it can learn of its removal, even if it returns later.
func TestLinksFollowMembership(t *testing.T) {
	inNetwork(t, func(c *testCluster) {
		n1 := c.startAt("n1", "a", withPeers(map[string]string{"n2": "b"}))
		n3 := c.startAt("n3@x", "c")
		n1.report(1, "n1=a", "n2", "n3@x=c")
		c.wantLinked(n1, n3, true)
		c.wantPeers(n1, "n2", "n3")

		n3.report(1, "n1=a", "n2", "n3@x=c")
		c.wantLinkError(n3, "n2", "its address is unknown")
		n1.report(2, "n1=a")
		c.wantLinked(n1, n3, true)
		n3.stop()
		time.Sleep(time.Second)
		c.wantPeers(n1, "n2") // of --peers, because a recorder has no leader

		n3 = c.startAt("n3@x", "c")
		n3.report(1, "n1=a", "n3@x=c")
		c.wantLinked(n1, n3, true)
	})
}

// A node that is behind answers a member that has moved, and one that has replaced another.
func TestNodeThatIsBehindAnswers(t *testing.T) {
	for _, id := range []string{"n2", "n2@x"} {
		t.Run(id, func(t *testing.T) {
			inNetwork(t, func(c *testCluster) {
				n1, n2 := c.startAt("n1", "a"), c.startAt(id, "new")
				c.network.cut("a", "old", true)
				n1.report(1, "n1=a", "n2=old")
				n2.report(5, "n1=a", id+"=new")
				c.wantLinked(n1, n2, true)
			})
		})
	}
}

// An old incarnation loses its link as soon as the membership has the new one, or the new one
// connects. It does not get it back, even while the new one is down, and is told why.
func TestOldIncarnationLosesItsLink(t *testing.T) {
	for name, knows := range map[string]bool{"up to date": true, "behind": false} {
		t.Run(name, func(t *testing.T) {
			inNetwork(t, func(c *testCluster) {
				n1 := c.startAt("n1", "a", withPeers(map[string]string{"n2": "old"}))
				old := c.startAt("n2", "old")
				n1.report(1, "n1=a", "n2=old")
				old.report(1, "n1=a", "n2=old")
				c.wantLinked(n1, old, true)
				if knows {
					n1.report(5, "n1=a", "n2@x=new")
					c.wantLinked(n1, old, false)
					c.wantLinkError(old, "n1", "n2 is not a member: n1 knows another n2, n2@x")
				}
				current := c.startAt("n2@x", "new")
				current.report(5, "n1=a", "n2@x=new")
				c.wantLinked(n1, current, true)
				c.wantLinked(n1, old, false)
			})
		})
	}
}

// A deposed leader with an uncommitted configuration accepts the member that has replaced another
// in a later term, although at a lower index. That member displaces the old one, which has the same
// uncommitted configuration.
func TestUncommittedConfigurationLocksNoMemberOut(t *testing.T) {
	inNetwork(t, func(c *testCluster) {
		n1, old, current := c.startAt("n1", "a"), c.startAt("n2", "old"), c.startAt("n2@x", "new")
		n1.reportAt(backend.Position{Term: 1, Index: 1100}, "n1=a", "n2=old")
		old.reportAt(backend.Position{Term: 1, Index: 1100}, "n1=a", "n2=old")
		current.reportAt(backend.Position{Term: 2, Index: 1005}, "n1=a", "n2@x=new")
		c.wantLinked(n1, current, true)
	})
}

// Two clusters of one name stay apart, although their members accept nodes that they do not know.
func TestJoinedNodeOfAnotherClusterIsRefused(t *testing.T) {
	for name, change := range map[string]func(*config){
		"other identities": func(c *config) { c.identity.Peers["n1"] = "another-n1" },
		"other names":      func(c *config) { c.own.Founders = []string{"a1", "a2"} },
	} {
		t.Run(name, func(t *testing.T) {
			inNetwork(t, func(c *testCluster) {
				n1, ours := c.startAt("n1", "a"), c.startAt("n3@x", "c")
				n1.report(1, "n1=a", "n3@x=c")
				n1.stop() // n3 remembers it
				theirs := c.startAt("n4@y", "d", change)
				theirs.report(9, "n3@z=c", "n4@y=d")
				c.wantLinked(ours, theirs, false)
				c.wantLinkError(theirs, "n3", "another cluster of the same name")
			})
		})
	}
}

// A cluster that is started at other addresses uses those, although its membership still has the
// old ones. The original of a copy may be running there.
func TestMovedClusterPrefersCommandLine(t *testing.T) {
	inNetwork(t, func(c *testCluster) {
		peers := withPeers(map[string]string{"n1": "new1", "n2": "new2"})
		n1, original := c.startAt("n1", "new1", peers), c.startAt("n2", "old2")
		n1.report(1, "n1=old1", "n2=old2")
		c.wantPeers(original)
		n2 := c.startAt("n2", "new2", peers)
		time.Sleep(time.Second)
		c.wantLinked(n1, n2, true)
		c.wantPeers(original)
	})
}

// A node without data that has the name of a removed member ends with the reason, although no node
// dials it.
func TestRemovedNodeWithoutDataIsTold(t *testing.T) {
	inNetwork(t, func(c *testCluster) {
		n1 := c.startAt("n1", "a", func(c *config) { c.identity.Peers["n2"] = "another-n2" })
		n1.report(2, "n1=a")
		n2 := c.startAt("n2", "b", withPeers(map[string]string{"n1": "a"}),
			func(c *config) { c.own.Founders = nil })
		ctx, cancel := context.WithTimeout(c.Context(), time.Second)
		defer cancel()
		if _, _, err := n2.mesh.Join(ctx); err == nil || !strings.Contains(err.Error(), "--join") {
			c.Errorf("got %v", err)
		}
	})
}

// Under TLS, a node that is not a member yet needs the certificate of its name.
func TestUnknownNodeNeedsItsCertificate(t *testing.T) {
	dir := t.TempDir()
	as := func(name string) func(*config) {
		return func(c *config) {
			c.credentials, c.dial = sockets.NodeCredentials(dir, name), buffer(c.dial)
		}
	}
	inNetwork(t, func(c *testCluster) {
		certify(c.T, dir, "n1=n1", "n3=n3") // in virtual time
		n1, n4 := c.startAt("n1", "n1", as("n1")), c.startAt("n4@x", "n4", as("n3"))
		n4.report(1, "n1=n1", "n4@x=n4")
		c.wantLinkError(n4, "n1", "the certificate belongs to n3, not to n4")
		c.wantPeers(n1)
	})
}

// Nodes whose lists differ only in their order start a cluster, with the same initial voters.
func TestPeersInAnyOrder(t *testing.T) {
	log := &logText{}
	ownFirst := func(c *config) {
		inProcess(log)(c)
		i := slices.Index(c.nodes, c.name)
		c.nodes = slices.Concat(c.nodes[i:], c.nodes[:i])
	}
	inCluster(t, 3, ownFirst, func(c *testCluster) {
		if got := strings.Count(log.String(), " [n1 n2 n3] 3\n"); got != 3 {
			c.Errorf("%d nodes have started with the same voters:\n%s", got, log)
		}
	})
}

// lateResolver knows a host name from its third lookup on.
type lateResolver struct{ lookups int }

func (r *lateResolver) ResolveTCPAddr(_, address string) (*net.TCPAddr, error) {
	if r.lookups++; r.lookups < 3 {
		return nil, &net.DNSError{Name: sockets.Host(address), IsNotFound: true}
	}
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 4000}, nil
}

// A node waits until its own host name resolves.
func TestOwnHostNameResolvesLate(t *testing.T) {
	inNetwork(t, func(c *testCluster) {
		o := Options{
			ID: "n1", Peers: []string{"n1=db1:4000"}, ClusterName: "test", ClientTimeout: 1000,
			resolver: &lateResolver{},
		}
		must(c.T, o.Validate())
		addresses := map[string]string{"n1": "db1:4000"}
		got, err := o.awaitListenAddress(c.Context(), addresses, slog.New(slog.DiscardHandler))
		if err != nil || got.Port != 4000 {
			c.Errorf("got %v, %v", got, err)
		}
	})
}

// A node's address comes from --advertise, --peers, --listen or its last start, in this order.
func TestOwnAddress(t *testing.T) {
	t.Parallel()
	fresh, used := t.TempDir(), t.TempDir()
	identity, err := mesh.LoadIdentity(Options{ID: "n1", DataDir: used}.OwnDir())
	if err != nil || identity.SetLocation("last:1", 0) != nil {
		t.Fatal(err)
	}
	peers := []string{"n1=peers:1"}
	for _, c := range []struct {
		o    Options
		want string
	}{
		{Options{DataDir: used, Advertise: "db1:1", Peers: peers, Listen: "listen:1"}, "db1:1"},
		{Options{DataDir: used, Peers: peers, Listen: "listen:1"}, "peers:1"},
		{Options{DataDir: used, Listen: "listen:1"}, "listen:1"},
		{Options{DataDir: used, Listen: "0.0.0.0:1"}, "last:1"},
		{Options{DataDir: used}, "last:1"},
		{Options{DataDir: fresh, Listen: "[::]:1"}, "as in --advertise"},
		{Options{DataDir: fresh, Advertise: "0.0.0.0:1"}, "--advertise must be"},
		{Options{DataDir: fresh, Advertise: "db1"}, "--advertise must be"},
		{Options{DataDir: used, Bin: "x"}, "--peers must name all nodes"},
	} {
		c.o.ID = "n1"
		_, addresses, err := c.o.knownNodes()
		if addresses["n1"] != c.want && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: got %v, %v; want %s", c.o, addresses, err, c.want)
		}
	}
}
