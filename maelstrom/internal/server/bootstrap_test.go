package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/maelstrom/internal/backend"
)

// bootstraps records with how many initial voters each node has started.
type bootstraps struct {
	mu     sync.Mutex
	counts map[string]int // of founders
	nodes  sync.Map       // of Cluster.Nodes, by node
	late   atomic.Bool    // n3 cannot dial
}

// own configures an Own node, whose data records some initial voters.
func (b *bootstraps) own(c *config, founders []string) {
	name, dial := c.name, c.dial
	node := c.useStub(echoing(name))
	c.bootstrap = true
	c.own = &Own{Founders: founders, Start: func(cluster backend.Cluster) (backend.Backend, error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.counts[name] = cluster.Voters
		b.nodes.Store(name, cluster.Nodes)
		return node, nil
	}}
	c.dial = func(ctx context.Context, address string) (net.Conn, error) {
		if name == "n3" && b.late.Load() {
			return nil, errors.New("not yet")
		}
		return dial(ctx, address)
	}
}

func (b *bootstraps) expect(t *testing.T, counts ...int) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	got := []int{b.counts["n1"], b.counts["n2"], b.counts["n3"]}
	if !slices.Equal(got, counts) {
		t.Errorf("nodes have begun with %v founders, not %v", got, counts)
	}
}

// A cluster starts when all of its nodes are up. Two of three would be a majority, but could be new
// nodes of a cluster that they have not heard of yet.
func TestNewClusterWaitsForAll(t *testing.T) {
	b := &bootstraps{counts: map[string]int{}}
	b.late.Store(true)
	inCluster(t, 3, func(c *config) { b.own(c, nil) }, func(c *testCluster) {
		time.Sleep(5 * time.Second)
		b.expect(t, 0, 0, 3) // no peer hears n3, which hears both of them
		b.late.Store(false)
		time.Sleep(time.Second)
		b.expect(t, 3, 3, 3)
	})
}

// Nodes pass on what they learn. A node that does not hear all peers still learns that they have
// started, and their IDs.
func TestGreetingsSpread(t *testing.T) {
	b := &bootstraps{counts: map[string]int{}}
	inCluster(t, 3, func(c *config) {
		b.own(c, nil)
		if dial := c.dial; c.name == "n2" {
			c.dial = func(ctx context.Context, address string) (net.Conn, error) {
				if address == "n3" {
					return nil, errors.New("no way")
				}
				return dial(ctx, address)
			}
		}
	}, func(c *testCluster) {
		b.expect(t, 3, 3, 3)
		if id := c.members["n3"].identity.PeerID("n2"); id != "id-of-n2" {
			t.Errorf("n3 takes n2 for %q", id)
		}
	})
}

// Nodes that are added to a running cluster are not initial voters, however many they are.
func TestNewNodesFoundNothing(t *testing.T) {
	b := &bootstraps{counts: map[string]int{}}
	inCluster(t, 3, func(c *config) {
		b.own(c, map[string][]string{"n2": {"n2"}}[c.name])
	}, func(c *testCluster) {
		b.expect(t, 1, 1, 1)
		c.ask("n1", `{"type":"echo"}`, 200, "")
		// The initial voter comes first, except for the node that has data.
		for name, want := range map[string]string{"n3": "[n2 n1 n3]", "n2": "[n1 n2 n3]"} {
			if got, _ := b.nodes.Load(name); fmt.Sprint(got) != want {
				t.Errorf("%s got %v", name, got)
			}
		}
	})
}

// Nodes with different lists of peers do not start a cluster.
func TestDifferentLists(t *testing.T) {
	b := &bootstraps{counts: map[string]int{}}
	inCluster(t, 3, func(c *config) {
		b.own(c, nil)
		if c.name == "n3" {
			c.nodes = []string{"n1", "n2", "n3", "n4"}
		}
	}, func(*testCluster) {
		time.Sleep(5 * time.Second)
		b.expect(t, 0, 0, 0)
	})
}
