package systemtest

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster"
	"maelraft/internal/testkit/testseed"
	"maelraft/maelstrom"
)

var (
	three = []string{"n1", "n2", "n3"}
	five  = []string{"n1", "n2", "n3", "n4", "n5"}
)

// cluster is a testcluster.Cluster of our nodes, with its clients. It ends with the test.
type cluster struct {
	*testcluster.Cluster
	t      testing.TB
	ids    []string
	logs   io.Writer // the stderr of all nodes
	run    nodeFunc  // what the next node runs
	starts starts

	lastID atomic.Int64 // the last msg_id of the client c1
	asked  int          // by serves
	inits  []string     // the node of each init
	// busy is extra time for each reply: none in virtual time, and much for real processes on a
	// shared machine.
	busy time.Duration

	mu      sync.Mutex
	seen    func(jsonl.Message, []byte) // see watch
	relays  int                         // messages between nodes that are relays, cut or not
	detours int                         // those of them that do not go straight from end to end
}

// starts counts the starts of nodes in a test, because each start needs another seed.
type starts struct{ count atomic.Uint64 }

// seeded returns the options with a seed, so that the node draws none.
func (s *starts) seeded(t testing.TB, o Options) Options {
	if o.Seed == 0 {
		o.Seed = testseed.Get(t) + 1000*s.count.Add(1) // the node adds its place in the cluster
	}
	return o
}

type nodeFunc func(ctx context.Context, in io.Reader, out, stderr io.Writer, o Options) error

// newCluster returns a cluster without nodes, for a test that sets its fields or launches them.
func newCluster(t testing.TB, latency time.Duration, ids ...string) *cluster {
	c := newClusterOn(t, testcluster.Config{Names: ids})
	c.SetLatency(latency)
	return c
}

// newClusterOn is newCluster for a network with Maelstrom's random delays.
func newClusterOn(t testing.TB, cfg testcluster.Config) *cluster {
	c := &cluster{t: t, ids: cfg.Names, logs: io.Discard, run: maelstrom.ServeUntil}
	cfg.Fail, cfg.Watch = t.Errorf, c.observe
	c.Cluster = testcluster.New(cfg)
	t.Cleanup(c.Close)
	return c
}

// startCluster returns a cluster of lin-kv whose nodes have answered their init.
func startCluster(t testing.TB, latency time.Duration, ids ...string) *cluster {
	return startClusterWith(t, Options{Seed: 1}, latency, ids...)
}

func startClusterWith(t testing.TB, o Options, latency time.Duration, ids ...string) *cluster {
	c := newCluster(t, latency, ids...)
	c.launch(o)
	return c
}

func (c *cluster) launch(o Options) {
	for _, id := range c.ids {
		c.launchNode(id, o)
	}
	c.init()
}

// launchAlone starts only one node. The test plays the others, with watch and send.
func (c *cluster) launchAlone(id string, o Options) {
	c.launchNode(id, o)
	c.initNode(id, c.ids)
}

// launchNode starts a node, which has no init yet.
func (c *cluster) launchNode(id string, o Options) {
	o = c.starts.seeded(c.t, o)
	run := c.run
	c.Add(id).Start(func(ctx context.Context, in io.Reader, out io.Writer) {
		if err := run(ctx, in, out, c.logs, o); err != nil {
			c.t.Errorf("node %s: %v", id, err)
		}
	})
}

// shutDown shuts a node down as a signal does, and waits.
func (c *cluster) shutDown(id string) {
	c.Node(id).Terminate()
	<-c.Node(id).Ended()
}

// stop ends a node's input, so that it exits without transferring its leadership.
func (c *cluster) stop(id string) {
	c.Node(id).CloseInput()
	synctest.Wait()
}

// restart stops a node and starts it again. It has no init yet.
func (c *cluster) restart(id string, o Options) {
	c.stop(id)
	c.launchNode(id, o)
}

// runRow runs a row of a table as a subtest in virtual time. A short run skips a slow row.
func runRow(t *testing.T, name string, slow bool, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		if slow {
			short.Skip(t, "the cluster exchanges many messages")
		}
		synctest.Test(t, test)
	})
}
