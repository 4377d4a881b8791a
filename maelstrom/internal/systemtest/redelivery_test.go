package systemtest

// After a kill, Maelstrom starts a new process and hands it messages that were queued for the old
// one, before or after its init. These tests use only the node's stdin and stdout.

import (
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/testcluster/memdir"
)

// Everything that the old process received is delivered again: RPCs, their replies and relays,
// with stamps and lease promises from a clock that was far ahead of the new process's.
func TestOldPeerMessagesAfterRestart(t *testing.T) {
	t.Parallel()
	for role, victim := range map[string]string{"leader": "n1", "follower": "n2"} {
		t.Run(role, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { testOldPeerMessages(t, role, victim) })
		})
	}
}

func testOldPeerMessages(t *testing.T, role, victim string) {
	o := Options{Seed: 1, Reads: "lease", DataDir: filepath.Join(memdir.New(t), "{node}")}
	c := newCluster(t, time.Millisecond, three...)
	recorded := c.record(victim)
	c.launch(o)
	time.Sleep(8 * time.Second)
	c.Cut("n1", "n2", true) // the two now talk through n3
	c.Cut("n2", "n1", true)
	for _, id := range three {
		c.serves(id)
	}
	c.isolate("n1", false)
	c.want("transfer_ok", "n1", "transfer", `"node":"n1"`)
	c.want("write_ok", victim, "write", `"key":1,"value":1`)
	before, old := c.status(victim), recorded()
	for _, part := range []string{`"relay"`, `"times"`, `"promise"`} {
		if !strings.Contains(strings.Join(old, ""), part) || before.Role != role {
			t.Fatalf("the %s has received no %s, or is not the %s", before.Role, part, role)
		}
	}
	redeliver := func() {
		for _, line := range old {
			c.line(victim, line)
		}
		synctest.Wait()
	}

	c.restart(victim, o)
	redeliver()
	c.initNode(victim, three)
	redeliver()
	c.until(time.Now().Add(5*time.Second), "read_ok 1", victim, "read", `"key":1`)
	c.until(time.Now().Add(5*time.Second), "transfer_ok", victim, "transfer", `"node":`+quote(victim))
	redeliver()
	if after := c.status(victim); after.Role != "leader" || after.ElectionTimeout > 2*before.ElectionTimeout {
		t.Errorf("old messages disturbed the new leader: %+v", after)
	}

	// Old promises and old replies must not let the isolated leader serve a stale read.
	c.isolate(victim, true)
	c.until(time.Now().Add(5*time.Second), "write_ok", "n3", "write", `"key":1,"value":2`)
	read := c.start(victim, "read", `"key":1`)
	synctest.Wait()
	redeliver()
	if got := c.await(read, 5*time.Second); got != "11" {
		t.Errorf("a read at the isolated node: %s", got)
	}
	c.isolate(victim, false)
	c.until(time.Now().Add(5*time.Second), "read_ok 2", victim, "read", `"key":1`)
}

// A client request before init is dropped, and one that the old process executed is not executed
// again. An old init starts the node, and the new init is still answered.
func TestOldClientMessagesAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := Options{Seed: 1, DataDir: filepath.Join(memdir.New(t), "{node}")}
		c := startClusterWith(t, o, 0, "n1")
		writeOnce := func() {
			t.Helper()
			reply := c.startAs("c2", 1, "n1", "write", `"key":1,"value":1`)
			if got := c.await(reply, 5*time.Second); got != "write_ok" {
				t.Errorf("write: %s", got)
			}
		}
		writeOnce()
		c.want("write_ok", "n1", "write", `"key":1,"value":2`)

		c.restart("n1", o)
		c.send("c3", "n1", `{"type":"write","key":1,"value":3,"msg_id":1}`) // any reply fails the test
		c.initNode("n1", c.ids)
		c.until(time.Now().Add(5*time.Second), "read_ok 2", "n1", "read", `"key":1`)
		writeOnce()
		c.send("lin-kv", "n1", `{"type":"read_ok","value":4,"in_reply_to":1}`)
		c.initNode("n1", c.ids)
		c.want("read_ok 2", "n1", "read", `"key":1`)
	})
}

// A non-member proxies requests. Its new process must not take a reply to the old one for a reply
// to a new request with the same msg_id, and the member must not take new requests for duplicates.
// A non-member has no Raft state to lose, so that holds without a data directory too.
func TestOldProxyRepliesAfterRestart(t *testing.T) {
	for _, storage := range []string{"disk", "memory"} {
		t.Run(storage, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := Options{Seed: 1, InitialVoters: 1}
				if storage == "disk" {
					o.DataDir = filepath.Join(memdir.New(t), "{node}")
				}
				c := startClusterWith(t, o, time.Millisecond, "n1", "n2")
				recorded := c.record("n2")
				read := func(client string) pending { return c.startAs(client, 1, "n2", "read", `"key":1`) }
				time.Sleep(time.Second)
				c.want("write_ok", "n1", "write", `"key":1,"value":1`)
				if got := c.await(read("c2"), time.Second); got != "read_ok 1" {
					t.Fatalf("the first read: %s", got)
				}
				old := recorded()
				c.want("write_ok", "n1", "write", `"key":1,"value":2`)

				c.restart("n2", o)
				c.initNode("n2", c.ids)
				time.Sleep(time.Second)
				reply := read("c3")
				for _, line := range old {
					synctest.Wait()
					c.line("n2", line)
				}
				if got := c.await(reply, 20*time.Millisecond); got != "read_ok 2" {
					t.Errorf("the read after the restart: %s", got)
				}
			})
		})
	}
}

// A proxied change that the member's old process executed is not executed by the new one, where it
// would undo a later change.
func TestOldProxiedRequestsAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := Options{Seed: 1, InitialVoters: 1, DataDir: filepath.Join(memdir.New(t), "{node}")}
		c := startClusterWith(t, o, time.Millisecond, three...)
		recorded := c.record("n1")
		time.Sleep(time.Second)
		c.want("add_learner_ok", "n3", "add_learner", `"node":"n2"`)
		old := recorded()
		c.want("remove_ok", "n1", "remove", `"node":"n2"`)

		c.restart("n1", o)
		c.initNode("n1", three)
		c.serves("n1")
		for _, line := range old {
			c.line("n1", line)
		}
		time.Sleep(time.Second)
		if learners := c.status("n1").Members.Learners; len(learners) > 0 {
			t.Errorf("the learners are %v", learners)
		}
		c.serves("n3")
	})
}
