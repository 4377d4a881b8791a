package systemtest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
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
		defer c.close()
		c.want("write_ok", "n1", "write", `"key":1,"value":1`)
		leader := string(c.status("n1").Leader)
		var boxes []chan map[string]json.RawMessage
		for k := range 50 {
			boxes = append(boxes, c.start(leader, "write", fmt.Sprintf(`"key":%d,"value":1`, k)))
		}
		c.shutdown[leader]()
		for _, b := range boxes {
			if got := c.await(b, time.Second); got != "write_ok" && got != "11" {
				t.Errorf("a request was answered %s", got)
			}
		}
		rest := others(three, leader)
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
		defer c.close()
		c.want("write_ok", "n1", "write", `"key":1,"value":1`)
		leader := string(c.status("n1").Leader)
		c.isolate(leader, true)
		box := c.start(leader, "write", `"key":1,"value":1`)
		began := time.Now()
		c.shutdown[leader]()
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
			ctx, end := context.WithCancel(t.Context())
			n, f, done := newNetwork(t, 0, ids...), newFeed(), make(chan error)
			n.attach("n1", f)
			go func() { done <- maelstrom.ServeUntil(ctx, f, n.stdout("n1"), io.Discard, Options{Seed: 1}) }()
			n.init()
			end()
			if err := <-done; err != nil {
				t.Error(err)
			}
			_ = f.Close()
		}
	})
}

// During a graceful shutdown, new requests are refused and pending ones are still answered.
func TestRequestsDuringShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, end := context.WithCancel(t.Context())
		n, f, done := newNetwork(t, 10*time.Millisecond, three...), newFeed(), make(chan error)
		n.attach("n1", f)
		n.attach("n2", io.Discard)
		n.attach("n3", io.Discard)
		go func() { done <- maelstrom.ServeUntil(ctx, f, n.stdout("n1"), io.Discard, Options{Seed: 1}) }()
		c := n.expect("c7", "1")
		n.line("n1", `{"id":1,"src":"c7","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1","n2","n3"],"msg_id":1}}`)
		if got := n.await(c, time.Second); got != "init_ok" {
			t.Fatal(got)
		}
		waits := n.start("n1", "write", `"key":1,"value":1`) // there is no leader, and none will come
		synctest.Wait()
		end()
		synctest.Wait()
		for _, kind := range []string{"write", "transfer"} {
			if got := n.await(n.start("n1", kind, `"key":1,"value":1`), 100*time.Millisecond); got != "11" {
				t.Errorf("a %s during the shutdown: %s", kind, got)
			}
		}
		if got := n.await(waits, drainTimeout); got != "11" {
			t.Errorf("the request that waited: %s", got)
		}
		if err := <-done; err != nil {
			t.Error(err)
		}
		_ = f.Close()
	})
}
