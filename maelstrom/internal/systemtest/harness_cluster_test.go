package systemtest

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testseed"
	"maelraft/maelstrom"
)

var (
	three = []string{"n1", "n2", "n3"}
	five  = []string{"n1", "n2", "n3", "n4", "n5"}
)

// cluster is a network of nodes in this process. They stop at the end of the test.
type cluster struct {
	*network
	queued   func() time.Duration // if set, draws the delays of a queue instead of the latency
	logs     io.Writer            // the stderr of all nodes
	run      nodeFunc             // what the next node runs
	ends     []io.Closer
	shutdown map[string]func() // shuts a node down as a signal does, and waits
	done     sync.WaitGroup
	starts   starts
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
	c := &cluster{network: newNetwork(t, latency, ids...), shutdown: map[string]func(){}}
	c.logs, c.run = io.Discard, maelstrom.ServeUntil
	t.Cleanup(c.close)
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
	c.discard(c.others(id)...)
	c.launchNode(id, o)
	c.initNode(id, c.ids)
}

// discard lets nodes exist that read nothing.
func (c *cluster) discard(ids ...string) {
	for _, id := range ids {
		c.attach(id, io.Discard)
	}
}

// launchNode starts a node, which has no init yet.
func (c *cluster) launchNode(id string, o Options) {
	o = c.starts.seeded(c.t, o)
	f := newFeed()
	c.ends = append(c.ends, f)
	c.attach(id, f)
	if c.queued != nil {
		q := newQueue(f, c.queued)
		c.ends = append(c.ends, q)
		c.attach(id, q)
		c.done.Go(q.run)
	}
	ctx, end := context.WithCancel(context.Background())
	run := c.run
	ended := make(chan struct{})
	c.shutdown[id] = func() { end(); <-ended }
	c.done.Go(func() {
		defer close(ended)
		defer end()
		if err := run(ctx, f, c.stdout(id), c.logs, o); err != nil {
			c.t.Errorf("node %s: %v", id, err)
		}
	})
}

// stop ends a node's input, so that it exits without transferring its leadership.
func (c *cluster) stop(id string) {
	_ = c.stdin[id].(io.Closer).Close()
	synctest.Wait()
}

// restart stops a node and starts it again. It has no init yet.
func (c *cluster) restart(id string, o Options) {
	c.stop(id)
	c.launchNode(id, o)
}

// close stops all nodes, which first answer their pending requests.
func (c *cluster) close() {
	for _, end := range c.ends {
		_ = end.Close()
	}
	c.done.Wait()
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
