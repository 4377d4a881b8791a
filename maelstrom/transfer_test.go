package maelstrom

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/scripts/short"
)

// others returns the nodes that are not the given one.
func others(ids []string, id string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(other string) bool { return other == id })
}

// leaderOf returns the leader that a node knows, after a write has made sure that there is one.
func (n *network) leaderOf(node string) string {
	n.t.Helper()
	n.want("write_ok", node, "write", `"key":"leader?","value":0`)
	return string(n.status(node).Leader)
}

func TestTransferRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 10*time.Millisecond, three...)
		defer c.close()
		leader := c.leaderOf("n1")
		for _, to := range append(others(three, leader), leader, leader) { // the last one leads already
			for i, at := range three { // all are told the same, also when it is done
				body := <-c.start(at, "transfer", fmt.Sprintf(`"node":%q`, to))
				if string(body["type"]) != `"transfer_ok"` || string(body["leader"]) != quote(to) {
					t.Errorf("transfer to %s at %s: %s", to, at, body)
				}
				if i == 0 && c.status(to).Role != "leader" {
					t.Errorf("%s does not lead", to)
				}
			}
		}
		body := <-c.start(leader, "transfer", "")
		if got := string(body["leader"]); got == quote(leader) || got == "" {
			t.Errorf("transfer from %s to any other node: %s", leader, body)
		}
	})
}

func TestTransferErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 10*time.Millisecond, three...)
		defer c.close()
		leader := c.leaderOf("n1")
		rest := others(three, leader)
		for _, at := range three {
			c.want("12", at, "transfer", `"node":"n9"`)
			c.want("12", at, "transfer", `"node":""`)
			c.want("12", at, "transfer", `"node":3`)
		}
		c.isolate(rest[0], true)
		c.want("14", leader, "transfer", fmt.Sprintf(`"node":%q`, rest[0])) // it never campaigns
		c.want("write_ok", rest[1], "write", `"key":1,"value":1`)
		time.Sleep(time.Second)
		c.want("14", rest[1], "transfer", fmt.Sprintf(`"node":%q`, rest[0])) // is not even tried
		c.want("11", rest[0], "transfer", `"node":"n1"`)                     // knows of no leader
	})
}

// load records the replies to continuous writes, and the longest gap between two successful ones.
type load struct {
	*network
	answers map[string]int
	last    time.Time
	gap     time.Duration
}

func (l *load) serve(node string, every time.Duration, until time.Time) (done chan struct{}) {
	done = make(chan struct{})
	go func() {
		defer close(done)
		for i := 0; time.Now().Before(until); i++ {
			got := l.await(l.start(node, "write", fmt.Sprintf(`"key":%q,"value":%d`, node, i)), 10*time.Second)
			l.mu.Lock()
			l.answers[got]++
			if now := time.Now(); got == "write_ok" {
				l.gap, l.last = max(l.gap, now.Sub(l.last)), now
			}
			l.mu.Unlock()
			time.Sleep(every)
		}
	}()
	return done
}

// Under load, a leadership transfer fails no request, and pauses writes for only a few network
// delays.
func TestTransferUnderLoad(t *testing.T) {
	t.Parallel()
	cases := []struct {
		ids     []string
		latency time.Duration
		early   bool
	}{
		{three, 10 * time.Millisecond, true},
		{three, 50 * time.Millisecond, false},
		{three, 50 * time.Millisecond, true},
		{[]string{"n1", "n2", "n3", "n4", "n5"}, 50 * time.Millisecond, true},
	}
	for _, of := range short.Some(cases) {
		synctest.Test(t, func(t *testing.T) {
			c := startClusterWith(t, Options{Seed: 1, EarlyCommit: &of.early}, of.latency, of.ids...)
			defer c.close()
			c.leaderOf("n1")
			time.Sleep(2 * time.Second)
			const transfers = max(10/short.Step, 1)
			l := &load{network: c.network, answers: map[string]int{}, last: time.Now()}
			end := time.Now().Add((transfers + 1) * time.Second)
			var clients []chan struct{}
			for range 4 {
				for _, id := range of.ids {
					clients = append(clients, l.serve(id, 3*time.Millisecond, end))
				}
			}
			time.Sleep(500 * time.Millisecond)
			l.mu.Lock()
			usual := l.gap
			l.gap = 0
			l.mu.Unlock()
			for range transfers {
				if got := c.await(c.start("n2", "transfer", ""), 5*time.Second); got != "transfer_ok" {
					t.Errorf("transfer: %s", got)
				}
				time.Sleep(time.Second)
			}
			for _, done := range clients {
				<-done
			}
			t.Logf("%d nodes, %v, early commit %t: longest time between served writes %.2f L, without transfers %.2f L; answers %v",
				len(of.ids), of.latency, of.early, float64(l.gap)/float64(of.latency), float64(usual)/float64(of.latency), l.answers)
			if len(l.answers) != 1 {
				t.Errorf("not all writes were served: %v", l.answers)
			}
			const most = 8 // network delays
			if l.gap > most*of.latency {
				t.Errorf("%v without a served write", l.gap)
			}
		})
	}
}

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
			go func() { done <- ServeUntil(ctx, f, n.stdout("n1"), io.Discard, Options{Seed: 1}) }()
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
		go func() { done <- ServeUntil(ctx, f, n.stdout("n1"), io.Discard, Options{Seed: 1}) }()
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
