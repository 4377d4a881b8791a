package scenario

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/result"
)

// fakeCluster is a Network in which n0 sends a heartbeat every 100 ms, and the others reply.
type fakeCluster struct {
	mu     sync.Mutex
	filter network.Filter
	events []string      // deliveries, discards, kills and restarts
	pause  time.Duration // Config.Pause
}

func (c *fakeCluster) SetFilter(f network.Filter) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.filter = f
}

func (c *fakeCluster) Deliver(p *network.Packet) { c.events = append(c.events, "deliver "+p.Kind) }

func (c *fakeCluster) Discard(p *network.Packet) { c.events = append(c.events, "discard "+p.Kind) }

func (c *fakeCluster) kill(nodes ...string) func() {
	id := strings.Join(nodes, " ")
	c.events = append(c.events, "kill "+id)
	return func() { c.events = append(c.events, "restart "+id) }
}

// send shows the filter a message whose Kind is a label for events.
func (c *fakeCluster) send(label, src, dest, body string) network.Action {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.filter == nil {
		return network.Pass
	}
	return c.filter(&network.Packet{Src: src, Dest: dest, Kind: label, Body: []byte(body)})
}

func (c *fakeCluster) beat(ctx context.Context) {
	for clock.Sleep(ctx, 100*time.Millisecond) {
		for _, id := range []string{"n1", "n2"} {
			if c.send("beat", "n0", id, `{"type":"append_entries","term":1,"prev_log_index":0}`) == network.Pass {
				c.send("ack", id, "n0", `{"type":"append_entries_res","term":1,"success":true}`)
			}
		}
	}
}

// play runs scripts as scenarios, in virtual time.
func play(t *testing.T, c *fakeCluster, scripts ...func(*Script)) (results []result.Scenario) {
	t.Helper()
	var scenarios []Scenario
	for _, script := range scripts {
		scenarios = append(scenarios, Scenario{Name: "test", Play: script})
	}
	synctest.Test(t, func(t *testing.T) {
		go c.beat(t.Context())
		results = Run(t.Context(), Config{
			Nodes: protocol.Names(3), Network: c, Kill: c.kill, Now: clock.New().Now, Limit: time.Hour,
			Done: func(result.Scenario) {}, Pause: c.pause,
		}, scenarios)
	})
	return results
}

func voteRequest(term int) string { return fmt.Sprintf(`{"type":"request_vote","term":%d}`, term) }

func TestNewestRuleDecides(t *testing.T) {
	c := &fakeCluster{}
	play(t, c, func(s *Script) {
		expect := func(want network.Action, src, dest, body string) {
			t.Helper()
			if got := c.send("vote", src, dest, body); got != want {
				t.Errorf("%s to %s, %s: action %d, want %d", src, dest, body, got, want)
			}
		}
		s.Isolate("n1")
		pass := s.Pass(RequestVote, To("n2"))
		expect(network.Pass, "n1", "n2", voteRequest(1))
		expect(network.Drop, "n1", "n0", voteRequest(1))
		expect(network.Drop, "n2", "n1", `{"type":"read"}`)
		expect(network.Pass, "n2", "n0", `{"type":"read"}`)
		expect(network.Drop, "n0", "n2", `{"type":"relay","from":"n1","to":"n2","body":`+voteRequest(1)+`}`)
		pass.Lift()
		expect(network.Drop, "n1", "n2", voteRequest(1))
		s.Kill("n2")
		expect(network.Drop, "n0", "n2", voteRequest(1))
		s.Restart("n2")
		expect(network.Pass, "n0", "n2", voteRequest(1))
		s.Reached()
	})
}

func TestAttemptEndsWithAHealedCluster(t *testing.T) {
	c := &fakeCluster{}
	play(t, c, func(s *Script) {
		held := s.Hold(RequestVote)
		c.send("a", "n1", "n0", voteRequest(1))
		c.send("b", "n1", "n2", voteRequest(1))
		held.Release(To("n2"))
		s.Kill("n1")
		s.Reached()
		s.Await("something that never comes", PreVote)
	})
	if want := []string{"deliver b", "kill n1", "discard a", "restart n1"}; !slices.Equal(c.events, want) {
		t.Errorf("got %q, want %q", c.events, want)
	}
}

func TestUnreachedScenarioIsRetriedLastAndSaysWhere(t *testing.T) {
	order := ""
	results := play(t, &fakeCluster{}, func(s *Script) {
		order += "a"
		s.Cast("voters", "n2", "n1")
		s.Step("cut", "%s are cut off.", []string{"n2", "n1"})
		s.Await("a pre-vote", PreVote)
		s.Reached()
	}, func(s *Script) {
		order += "b"
		s.Reached()
	})
	r := results[0]
	if want := "not reached: after the step cut, the bench waited 17.0 s for a pre-vote"; r.Outcome() != want {
		t.Errorf("got %q, want %q", r.Outcome(), want)
	}
	if order != "abaa" || r.Attempts != maxAttempts || !results[1].Reached {
		t.Errorf("order %s: %+v", order, results)
	}
	if len(r.Steps) != 1 || r.Steps[0].Text != "n1 and n2 are cut off." || len(r.Steps[0].Roles["voters"]) != 2 {
		t.Errorf("%+v", r.Steps)
	}
}

func TestTimeoutIsMeasuredFromTheLastHeartbeat(t *testing.T) {
	c := &fakeCluster{}
	play(t, c, func(s *Script) {
		s.Await("a heartbeat", After(s.Mark()), From("n2"))
		s.Isolate("n1")
		time.Sleep(750 * time.Millisecond)
		c.send("vote", "n1", "n2", voteRequest(1))
		time.Sleep(time.Second)
		c.send("vote", "n1", "n2", voteRequest(1)) // a repeated request measures nothing
		if got := s.Timeout(); got != 750*time.Millisecond {
			t.Errorf("the timeout is %v", got)
		}
		s.Reached()
	})
}

func TestScenariosAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/course/reference/raft-checks.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range Names() {
		if !strings.Contains(string(page), "| `"+name+"` |") {
			t.Errorf("the table in docs/course/reference/raft-checks.md lacks %s", name)
		}
	}
}
