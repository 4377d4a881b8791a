package systemtest

import (
	"context"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom"
)

// At a graceful shutdown, a leader transfers its leadership and answers its pending requests.
func TestTermination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, ElectionTimeout: 1000}, 5*time.Millisecond, three...) // without a transfer there is no leader for 1 s
		leader := c.ready()
		var boxes []pending
		for k := range 50 {
			boxes = append(boxes, c.start(leader, "write", fmt.Sprintf(`"key":%d,"value":1`, k)))
		}
		c.shutDown(leader)
		for _, b := range boxes {
			if got := c.await(b, time.Second); got != "write_ok" && got != "11" {
				t.Errorf("a request was answered %s", got)
			}
		}
		rest := c.others(leader)
		if a, b := c.status(rest[0]), c.status(rest[1]); a.Role != "leader" && b.Role != "leader" {
			t.Errorf("%s is %s and %s is %s", rest[0], a.Role, rest[1], b.Role)
		}
		c.serves(rest[1])
	})
}

// A leader that reaches no other node still exits in time.
func TestTerminationAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 5*time.Millisecond, three...)
		leader := c.ready()
		c.isolate(leader, true)
		box := c.start(leader, "write", `"key":1,"value":1`)
		began := time.Now()
		c.shutDown(leader)
		if took := time.Since(began); took > drainTimeout {
			t.Errorf("ended after %v", took)
		}
		if got := c.await(box, time.Second); got != "11" && got != "13" {
			t.Errorf("the last request was answered %s", got)
		}
	})
}

// SIGTERM and SIGINT end the process with exit code 0.
func TestSignals(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		p := startProcesses(t, "n1")
		p.init()
		p.serves("n1")
		if err := p.nodes[0].Process.Signal(signal); err != nil {
			t.Fatal(err)
		}
		p.wait()
	}
}

// A node shuts down before its init, and without peers.
func TestTerminationBeforeInit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, ids := range [][]string{nil, {"n1"}} {
			c := newCluster(t, 0, ids...)
			c.launchNode("n1", Options{Seed: 1})
			c.init()
			c.shutDown("n1")
		}
	})
}

// During a graceful shutdown, new requests are refused and pending ones are still answered.
func TestRequestsDuringShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCluster(t, 0, three...)
		n.launchAlone("n1", Options{Seed: 1})
		waits := n.start("n1", "write", `"key":1,"value":1`) // there is no leader, and none will come
		synctest.Wait()
		go n.shutDown("n1")
		synctest.Wait()
		for _, kind := range []string{"write", "transfer"} {
			if got := n.await(n.start("n1", kind, `"key":1,"value":1`), 100*time.Millisecond); got != "11" {
				t.Errorf("a %s during the shutdown: %s", kind, got)
			}
		}
		if got := n.await(waits, drainTimeout); got != "11" {
			t.Errorf("the request that waited: %s", got)
		}
		n.shutDown("n1") // it ends although its stdin is open
	})
}

// A blocked stdout does not keep the node from noticing the end of stdin.
func TestBlockedStdout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stdout := &blockedWriter{open: make(chan struct{})}
		defer close(stdout.open)
		c := newCluster(t, 0, "n1")
		c.run = func(ctx context.Context, in io.Reader, _, stderr io.Writer, o Options) error {
			return maelstrom.ServeUntil(ctx, in, stdout, stderr, o)
		}
		c.launchNode("n1", Options{Seed: 1})
		c.start("n1", "init", `"node_id":"n1","node_ids":["n1"]`)
		c.start("n1", "write", `"key":1,"value":`+quote(strings.Repeat("x", maxRequest/2)))
		for range 20 {
			c.start("n1", "read", `"key":1`)
			time.Sleep(10 * time.Millisecond)
		}
		began := time.Now()
		c.Close()
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("Serve returned after %v", took)
		}
	})
}
