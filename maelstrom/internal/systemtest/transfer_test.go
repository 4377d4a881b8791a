package systemtest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/short"
)

func TestTransferRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 10*time.Millisecond, three...)
		leader := c.ready()
		for _, to := range append(c.others(leader), leader, leader) { // the last one leads already
			for i, at := range three { // all are told the same, also when it is done
				body := <-c.start(at, "transfer", fmt.Sprintf(`"node":%q`, to))
				if string(body.Get("type")) != `"transfer_ok"` || string(body.Get("leader")) != quote(to) {
					t.Errorf("transfer to %s at %s: %s", to, at, body.Text())
				}
				if i == 0 && c.status(to).Role != "leader" {
					t.Errorf("%s does not lead", to)
				}
			}
		}
		body := <-c.start(leader, "transfer", "")
		if got := string(body.Get("leader")); got == quote(leader) || got == "" {
			t.Errorf("transfer from %s to any other node: %s", leader, body.Text())
		}
	})
}

func TestTransferErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 10*time.Millisecond, three...)
		leader := c.ready()
		rest := c.others(leader)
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
	*cluster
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
		slow    bool
	}{
		{three, 10 * time.Millisecond, true, false},
		{three, 50 * time.Millisecond, false, false},
		{three, 50 * time.Millisecond, true, false},
		{[]string{"n1", "n2", "n3", "n4", "n5"}, 50 * time.Millisecond, true, true},
	}
	for _, of := range cases {
		name := fmt.Sprintf("%d nodes, %v, early commit %t", len(of.ids), of.latency, of.early)
		runRow(t, name, of.slow, func(t *testing.T) {
			c := startClusterWith(t, Options{Seed: 1, EarlyCommit: &of.early}, of.latency, of.ids...)
			c.ready()
			time.Sleep(2 * time.Second)
			transfers := short.Runs(10)
			l := &load{cluster: c, answers: map[string]int{}, last: time.Now()}
			end := time.Now().Add(time.Duration(transfers+1) * time.Second)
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
