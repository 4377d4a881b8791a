package systemtest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// heartbeat tells the proxy that n1 leads, and which round trip it has measured.
func (o *testProxy) heartbeat(roundTrip time.Duration) {
	o.send("n1", "n3", fmt.Sprintf(`{"type":"append_entries","term":1,`+
		`"message":{"PrevIndex":0,"PrevTerm":0,"Entries":[],"Commit":0},`+
		`"times":[1,0,%d,0]}`, roundTrip.Microseconds()))
	synctest.Wait()
}

// wantThrough sends a request that only one member answers, and returns its first attempt.
func (o *testProxy) wantThrough(member, want, kind, fields string) sentAttempt {
	o.t.Helper()
	reply := o.start("n3", kind, fields)
	first, more := o.next()
	for p := first; more; p, more = o.next() {
		if p.to == member {
			time.Sleep(time.Millisecond)
			o.reply(p, okOf(kind))
		}
	}
	if got := o.await(reply, time.Second); got != want {
		o.t.Errorf("%s through %s: got %s, want %s", kind, member, got, want)
	}
	return first
}

// A node may have been removed while the network was slow.
func TestProxyWithStaleRoundTrip(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxyWith(t, Options{ClientTimeout: 1000, Prompt: true})
		for range 2 { // a node adopts the estimate only once it follows the sender
			o.heartbeat(2 * time.Second)
		}
		stale := o.wantThrough("n2", "write_ok", "write", `"key":1,"value":1`)
		renewed := o.wantThrough("n2", "write_ok", "write", `"key":1,"value":2`)
		if renewed.Timeout < stale.Timeout*5/4 {
			t.Errorf("a member gets %d µs after a fast answer, and %d µs before",
				renewed.Timeout, stale.Timeout)
		}
	})
}

// Two of the members may be unreachable.
func TestProxyOnSlowNetworkMakesThreeAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxyWith(t, Options{ClientTimeout: 1000, Prompt: true})
		for range 2 {
			o.heartbeat(200 * time.Millisecond)
		}
		o.start("n3", "write", `"key":1,"value":1`)
		for i := range 3 {
			if _, ok := o.next(); !ok {
				t.Fatalf("the proxy has made %d attempts", i)
			}
		}
	})
}

// A membership change has only one attempt, so hedging cannot find another member for it.
func TestProxyLeavesSilentMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxy(t)
		o.wantThrough("n1", "remove_ok", "remove", `"node":"n3"`)
		o.wantThrough("n2", "13", "remove", `"node":"n3"`)
		o.wantThrough("n2", "remove_ok", "remove", `"node":"n3"`)

		o.wantThrough("n1", "write_ok", "write", `"key":1,"value":1`) // n1 is back, and n2 is silent
		o.wantThrough("n1", "remove_ok", "remove", `"node":"n3"`)
	})
}

// A witness may hear its leader through a relay, which attempts do not use.
func TestProxyLeavesUnreachableLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxy(t)
		for _, want := range []string{"n1", "n2"} {
			o.heartbeat(time.Millisecond)
			if first := o.wantThrough("n2", "write_ok", "write", `"key":1,"value":1`); first.to != want {
				t.Errorf("the first attempt goes to %s, want %s", first.to, want)
			}
		}
	})
}

// A member that has lost its data counts its runs anew.
func TestProxyAdoptsLowerRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxy(t)
		o.memberRun = 5
		o.wantThrough("n1", "write_ok", "write", `"key":1,"value":1`)
		o.memberRun = 1
		o.start("n3", "write", `"key":1,"value":2`)
		o.reply(<-o.attempts, "")
		if p := <-o.attempts; p.Run != 1 {
			t.Errorf("the next attempt is for run %d, want 1", p.Run)
		}
	})
}
