package starter

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/virtual"
	"maelraft/internal/testkit/short"
)

// virtualProbes cancel their first timer. After one to two hours they send a request, whose
// callback sends one more message.
var virtualProbes = map[string]string{
	"python": `
        n, hour = self.node, 3600000
        n.after(1, lambda: None).cancel()
        n.after(n.random.uniform(hour, 2 * hour), lambda: n.rpc(
            n.peers[0], {"type": "ask"}, lambda m: n.send(m.src, {"type": "answered"})))`,
	"go": `
	n := r.node
	n.After(time.Millisecond, func() {}).Cancel()
	n.After(time.Hour+time.Duration(n.Random.Int64N(int64(time.Hour))), func() {
		n.RPC(n.Peers[0], "ask", nil, func(m Message) { n.Send(m.Src, "answered", nil) })
	})`,
	"javascript": `
    const n = this.node, hour = 3600000;
    n.after(1, () => {}).cancel();
    n.after(n.random(hour, 2 * hour), () => {
      n.rpc(n.peers[0], { type: 'ask' }, (m) => n.send(m.src, { type: 'answered' }));
    });`,
}

// act executes an action, and checks the types of the messages that its node sends to the other.
// It returns the delivery of the last one.
func act(t *testing.T, c *virtual.Cluster, a virtual.Action, want ...string) (next virtual.Action) {
	t.Helper()
	before := len(c.Messages())
	if played, err := c.Do(a); !played || err != nil || c.Crashed() {
		t.Fatalf("%+v: played %v, crashed %v, error %v", a, played, c.Crashed(), err)
	}
	var got []string
	for _, m := range c.Messages()[before:] {
		if !m.Delivered() { // a client's messages are delivered at once
			got, next = append(got, m.Type), virtual.Action{Do: virtual.Deliver, Message: m.Name}
		}
	}
	if !slices.Equal(got, want) {
		t.Fatalf("%+v: got the messages %v, want %v", a, got, want)
	}
	return next
}

// probeTimer returns when n0 wants to be woken, which must be in one to two hours.
func probeTimer(t *testing.T, c *virtual.Cluster) int64 {
	t.Helper()
	const hour = 3600_000_000
	at, _ := c.Timer("n0")
	delay := at - c.Now()
	if delay < hour || delay > 2*hour+1 {
		t.Fatalf("the timer is due in %d µs", delay)
	}
	return delay
}

func TestVirtualTime(t *testing.T) {
	short.Skip(t, "each restart of a node starts a process")
	forEachStarter(t, func(t *testing.T, s Starter) {
		bin := build(t, s, virtualProbes[s.Language])
		config := virtual.Config{Bin: bin, DataFlag: virtual.DefaultDataFlag}
		driver, err := virtual.New(t.Context(), config)
		if err != nil {
			t.Fatal(err)
		}
		defer driver.Close()
		c, err := driver.Start(1, 2)
		if err != nil {
			t.Fatal(err)
		}
		wake := virtual.Action{Do: virtual.Wake, Node: "n0"}
		restart := virtual.Action{Do: virtual.Restart, Node: "n0"}
		for range 2 { // now n1's timer is overdue
			act(t, c, wake, "ask")
			act(t, c, restart)
		}
		first := probeTimer(t, c)
		act(t, c, act(t, c, wake, "ask"), "error", "ask") // the message precedes the timer
		if at, ok := c.Timer("n1"); ok {
			t.Errorf("a node without a timer wants to be woken at %d", at)
		}

		act(t, c, restart)
		refusal := act(t, c, act(t, c, wake, "ask"), "error")
		act(t, c, refusal, "answered")

		act(t, c, restart)
		if probeTimer(t, c) == first {
			t.Error("another seed gave the same random number")
		}
		refusal = act(t, c, act(t, c, wake, "ask"), "error")
		act(t, c, restart)
		act(t, c, refusal) // the restart has forgotten the callback

		if err := virtual.CheckDeterminism(t.Context(), config, c.Schedule()); err != nil {
			t.Error(err)
		}
	})
}

// TestVirtualTime shows that each starter can be restarted with this flag.
func TestSearchCommandRestartsNodes(t *testing.T) {
	want := "maelraft search --data-flag=" + virtual.DefaultDataFlag + " "
	for _, s := range starters {
		if !strings.Contains(s.readme(), want) {
			t.Errorf("%s: the README lacks %q", s.Language, want)
		}
	}
}
