package systemtest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
)

func TestServesLinKVAtEveryNode(t *testing.T) {
	for _, ids := range [][]string{three, {"n1"}, {"a", "b"}, {"n0", "n1", "n2", "n3", "n4"}} {
		for _, latency := range []time.Duration{0, 10 * time.Millisecond, 100 * time.Millisecond} {
			synctest.Test(t, func(t *testing.T) {
				c := startCluster(t, latency, ids...)
				for i, id := range ids {
					key := fmt.Sprintf(`"key":"k%d"`, i)
					c.want("20", id, "read", key)
					c.want("20", id, "cas", key+`,"from":1,"to":2`)
					c.want("write_ok", id, "write", key+`,"value":0`)
					c.want("22", id, "cas", key+`,"from":0.0,"to":2`)
					c.want("cas_ok", id, "cas", key+`,"from":0,"to":null`)
					for _, other := range ids {
						c.want("read_ok null", other, "read", key)
					}
					c.want("delete_ok", id, "delete", key)
					c.want("20", id, "delete", key)
					c.want("cas_ok", id, "cas", fmt.Sprintf(`"key":%d`, i)+`,"from":1,"to":[2],"create_if_not_exists":true`)
				}
			})
		}
	}
}

// With leases, a read at the leader does not wait for a write in flight. Early commit would make it
// wait, so leases turn that off.
func TestReadLatencyDuringAWrite(t *testing.T) {
	const delay = 50 * time.Millisecond
	for _, c := range []struct {
		reads string
		want  time.Duration // at least, and at most a fifth of a delay more
	}{
		{"lease", 0},
		{"readindex", 2 * delay},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := startClusterWith(t, Options{Seed: 1, Reads: c.reads}, delay, three...)
			n.want("write_ok", "n2", "write", `"key":1,"value":1`)
			time.Sleep(2 * time.Second)
			leader := n.status("n1").Leader
			written := n.start(leader, "write", `"key":1,"value":2`)
			time.Sleep(delay / 10)
			began := time.Now()
			n.ask(leader, "read", `"key":1`)
			if took := time.Since(began); took < c.want || took > c.want+delay/5 {
				t.Errorf("%s: a read at the leader beside a write took %v, want %v", c.reads, took, c.want)
			}
			if got := n.await(written, time.Second); got != "write_ok" {
				t.Error(got)
			}
		})
	}
}

// Each read mode takes the number of network delays that its protocol needs, at the leader and at a
// follower.
func TestReadLatencyByMode(t *testing.T) {
	const delay = 50 * time.Millisecond
	for _, c := range []struct {
		reads            string
		ids              []string
		leader, follower time.Duration
		slow             bool
	}{
		{"readindex", three, 2 * delay, 2 * delay, false},
		{"readindex", five, 2 * delay, 2 * delay, true},
		{"lease", three, 0, 2 * delay, false},
		{"lease", five, 0, 2 * delay, true},
	} {
		runRow(t, fmt.Sprintf("%s, %d nodes", c.reads, len(c.ids)), c.slow, func(t *testing.T) {
			n := startClusterWith(t, Options{Seed: 1, Reads: c.reads}, delay, c.ids...)
			n.want("write_ok", "n2", "write", `"key":1,"value":1`)
			time.Sleep(2 * time.Second)
			leader := n.status("n1").Leader
			for _, id := range c.ids {
				want := c.follower
				if id == leader {
					want = c.leader
				}
				began := time.Now()
				n.want("read_ok 1", id, "read", `"key":1`)
				if took := time.Since(began); took < want || took > want+delay/5 {
					t.Errorf("%s, %d nodes: a read at %s, where %s leads, took %v, want %v", c.reads, len(c.ids), id, leader, took, want)
				}
				time.Sleep(time.Second)
			}
		})
	}
}

func TestHeldRequestsAreAnsweredAtTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 10*time.Millisecond, three...)
		leader := c.ready()
		for _, id := range three {
			c.isolate(id, true)
		}
		early := c.start(leader, "write", `"key":1,"value":2`) // appended at once, and never acknowledged
		time.Sleep(500 * time.Millisecond)
		began := time.Now()
		read := c.start(leader, "read", `"key":1`)
		late := c.start(leader, "write", `"key":1,"value":3`) // kept back: no follower has been heard
		for _, want := range []struct {
			reply string
			from  pending
		}{{"13", early}, {"11", read}, {"11", late}} {
			if got := c.await(want.from, 5*time.Second); got != want.reply {
				t.Errorf("got %q, want %q", got, want.reply)
			}
		}
		if waited := time.Since(began); waited < 800*time.Millisecond || waited > 900*time.Millisecond {
			t.Errorf("waited %v, which is not shortly before the client times out", waited)
		}
	})
}

func TestEveryRequestIsAnsweredOnceAtEndOfInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 50*time.Millisecond, three...)
		var boxes []pending
		for i := range 300 {
			kind := []string{"read", "write"}[i%2]
			boxes = append(boxes, c.start(three[i%3], kind, fmt.Sprintf(`"key":%d,"value":%d`, i%5, i)))
		}
		c.Close()
		counts := map[string]int{}
		for _, b := range boxes {
			counts[c.await(b, 5*time.Second)]++
		}
		if counts["nothing"] > 0 {
			t.Errorf("unanswered requests: %v", counts)
		}
	})
}

// Right after init, a node must not write to peers that may not exist yet.
func TestSilenceAfterInit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 0, three...)
		began := time.Now()
		var sent []time.Duration
		c.watch(func(jsonl.Message, []byte) { sent = append(sent, time.Since(began)) })
		c.launchAlone("n1", Options{Seed: 1, ElectionTimeout: 20})
		time.Sleep(time.Second)
		c.Close()
		if len(sent) == 0 || sent[0] < silence {
			t.Errorf("messages to peers after %v", sent)
		}
	})
}

// The limit on the state is replicated: it holds at every node, whichever was asked to set it.
func TestSetLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, time.Millisecond, three...)
		for _, invalid := range []string{`"byte":1`, `"bytes":0`, `"bytes":"1"`, `"bytes":1e3`} {
			c.want("12", "n1", "set_limit", invalid)
		}
		for _, asked := range three {
			c.want("set_limit_ok", asked, "set_limit", `"bytes":1`)
			for _, id := range three {
				c.want("12", id, "write", `"key":1,"value":1`)
			}
		}
		c.want("set_limit_ok", "n2", "set_limit", `"bytes":4000000000`)
		c.want("write_ok", "n3", "write", `"key":1,"value":1`)
	})
}

// A delete that is sent again does not take what was written since.
func TestDeletesOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, time.Millisecond, three...)
		for i, node := range three {
			c.want("write_ok", node, "write", fmt.Sprintf(`"key":1,"value":%d`, i))
			c.retry("delete_ok", node, 7, "delete", `"key":1`)
			want := fmt.Sprint("read_ok ", i)
			if i == 0 {
				want = "20"
			}
			c.want(want, node, "read", `"key":1`)
		}
	})
}
