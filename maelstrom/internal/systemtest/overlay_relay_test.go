package systemtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/short"
)

// fleet returns n names.
func fleet(n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprintf("n%d", i))
	}
	return ids
}

// pendingRequest is a request in flight.
type pendingRequest struct {
	node, want string
	box        pending
}

// load sends a write and a read to each of the nodes five times a second, and checks that all
// succeed.
func (c *cluster) load(d time.Duration, nodes ...string) {
	c.t.Helper()
	var all []pendingRequest
	for i := range int(d / (200 * time.Millisecond)) {
		for _, id := range nodes {
			all = append(all,
				pendingRequest{id, "write_ok", c.start(id, "write", fmt.Sprintf(`"key":%q,"value":%d`, id, i))},
				pendingRequest{id, "read_ok 1", c.start(id, "read", `"key":"fixed"`)})
		}
		time.Sleep(200 * time.Millisecond)
	}
	for i, a := range all {
		if got := c.await(a.box, 5*time.Second); got != a.want {
			c.t.Errorf("request %d, at %s: %s", i, a.node, got)
			return
		}
	}
}

// serveUntil checks that every node serves within a limit.
func (c *cluster) serveUntil(limit time.Duration) {
	c.t.Helper()
	end := time.Now().Add(limit)
	for _, id := range c.ids {
		for {
			got := c.ask(id, "write", `"key":"fixed","value":1`)
			if got == "write_ok" {
				break
			}
			if time.Now().After(end) {
				c.t.Fatalf("%s does not serve after %v: %s", id, limit, got)
			}
		}
	}
}

func ring(n, step int) func(from, to int) bool {
	return func(from, to int) bool { return to != (from+step)%n }
}

func neighbors(n int) func(from, to int) bool {
	return func(from, to int) bool { return to != (from+1)%n && from != (to+1)%n }
}

// healed heals all links, and checks that relays stop within a second and that the leader stays.
func (c *cluster) healed() {
	c.t.Helper()
	c.cutAll(none)
	leader := c.status(c.ids[0]).Leader
	time.Sleep(time.Second)
	during, _ := c.relayed()
	c.load(time.Second, c.ids...)
	if after, _ := c.relayed(); after > 0 {
		c.t.Errorf("%d relays while healing, %d afterwards", during, after)
	}
	if got := c.status(c.ids[0]).Leader; got != leader {
		c.t.Errorf("healing made %s the leader after %s", got, leader)
	}
}

func TestRingsServeAtEveryNode(t *testing.T) {
	t.Parallel()
	for _, r := range []struct {
		name  string
		nodes int
		cut   func(from, to int) bool
		cold  bool
		most  int // relays a second, with 10 requests a second at each node: twice of what was measured
		slow  bool
	}{
		{"one way", 3, ring(3, 1), false, 540, false},
		{"the other way", 3, ring(3, 2), true, 540, false},
		{"both ways", 5, neighbors(5), false, 860, true},
	} {
		runRow(t, r.name, r.slow, func(t *testing.T) {
			c := startCluster(t, 10*time.Millisecond, fleet(r.nodes)...)
			if !r.cold {
				c.ready()
				time.Sleep(500 * time.Millisecond)
			}
			c.cutAll(r.cut)
			c.serveUntil(1200 * time.Millisecond)
			c.relayed()
			c.load(time.Second, c.ids...)
			relays, detours := c.relayed()
			t.Logf("%d relays a second, %d of them on a detour", relays, detours)
			if relays > r.most || detours == 0 {
				t.Errorf("%d relays a second", relays)
			}
			c.healed()
		})
	}
}

// If links are cut from the start, so that an election needs detours, the nodes find them long
// before the first clients time out.
func TestStartInARing(t *testing.T) {
	t.Parallel()
	for step := 1; step <= 2; step++ {
		for seed := range short.Runs[uint64](5) {
			synctest.Test(t, func(t *testing.T) {
				c := startClusterWith(t, Options{Seed: seed + 1}, 10*time.Millisecond, fleet(3)...)
				c.cutAll(ring(3, step))
				time.Sleep(600 * time.Millisecond)
				for _, id := range c.ids {
					if c.status(id).Leader == "" {
						t.Errorf("step %d, seed %d: after 0.6 s %s has no leader", step, seed, id)
					}
				}
				c.want("write_ok", "n1", "write", `"key":1,"value":1`)
			})
		}
	}
}

// With any timeouts, the pause between two elections does not count as an idle link.
func TestRingWithQuickHeartbeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, ElectionTimeout: 1000, Heartbeat: 20}, 10*time.Millisecond, fleet(3)...)
		c.cutAll(ring(3, 1))
		time.Sleep(5 * time.Second)
		c.serveUntil(0)
	})
}

func TestFollowerCutFromItsLeader(t *testing.T) {
	t.Parallel()
	for _, cut := range []struct {
		nodes int
		way   string
		slow  bool
	}{{3, "to it", false}, {3, "from it", false}, {5, "both", true}} {
		runRow(t, fmt.Sprintf("%d nodes, %s", cut.nodes, cut.way), cut.slow, func(t *testing.T) {
			c := startCluster(t, 10*time.Millisecond, fleet(cut.nodes)...)
			leader := c.ready()
			follower := c.others(leader)[0]
			term := c.status(leader).Term
			time.Sleep(500 * time.Millisecond)
			c.Cut(leader, follower, cut.way != "from it")
			c.Cut(follower, leader, cut.way != "to it")
			time.Sleep(time.Second)
			c.load(time.Second, c.ids...)
			c.healed()
			if s := c.status(follower); s.Term != term || s.Leader != leader {
				t.Errorf("the leader was %s in term %d and is %s in term %d",
					leader, term, s.Leader, s.Term)
			}
		})
	}
}

// An isolated node causes few floods, and does not disturb the cluster when it returns.
func TestIsolatedNode(t *testing.T) {
	t.Parallel()
	// Detours per second, as measured (55 with nine nodes). Once in eight link timeouts, the leader
	// floods through n-2 nodes, and the isolated node through n-2 nodes to each of n-1. Their other
	// messages are wrapped, but are not more numerous than before.
	for _, c := range []struct {
		n, measured int
		slow        bool
	}{{3, 4, false}, {5, 17, true}} {
		n, measured := c.n, c.measured
		runRow(t, fmt.Sprint(n, " nodes"), c.slow, func(t *testing.T) {
			c := startCluster(t, 10*time.Millisecond, fleet(n)...)
			leader := c.ready()
			alone := c.others(leader)[0]
			term := c.status(leader).Term
			c.isolate(alone, true)
			time.Sleep(2 * time.Second)
			c.relayed()
			time.Sleep(3 * time.Second)
			relays, detours := c.relayed()
			t.Logf("%d nodes: %.1f detours a second, and %.1f relays that went straight", n, float64(detours)/3, float64(relays-detours)/3)
			if detours/3 > 2*measured {
				t.Errorf("%d nodes: %d detours a second", n, detours/3)
			}
			c.load(200*time.Millisecond, c.others(alone)...)
			c.isolate(alone, false)
			time.Sleep(time.Second)
			if s := c.status(alone); s.Term != term || s.Leader != leader {
				t.Errorf("the leader was %s in term %d and is %s in term %d", leader, term, s.Leader, s.Term)
			}
			c.relayed()
			c.load(time.Second, c.ids...)
			if relays, _ := c.relayed(); relays > 2*n { // nodes that seldom talk still have to tell each other
				t.Errorf("%d relays after it is back", relays)
			}
		})
	}
}

// If no link is cut, nothing is relayed, from the first message on and at any latency.
func TestNothingIsRelayedWithoutNeed(t *testing.T) {
	t.Parallel()
	for _, latency := range []time.Duration{0, 200 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, latency, fleet(5)...)
			c.serveUntil(3 * time.Second)
			c.load(time.Second, c.ids...)
			time.Sleep(2 * time.Second)
			if relays, _ := c.relayed(); relays > 0 {
				t.Errorf("latency %v: %d relays", latency, relays)
			}
		})
	}
}

func TestRelaysAroundAFailover(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, ElectionTimeout: 300}, 10*time.Millisecond, fleet(3)...)
		leader := c.ready()
		c.lightLoad(short.Runs(29))
		if relays, _ := c.relayed(); relays > 0 {
			t.Errorf("%d relays before anything was cut", relays)
		}
		c.isolate(leader, true)
		c.serveAfterFailover(leader)
		c.isolate(leader, false)
		time.Sleep(time.Second)
		relays, detours := c.relayed()
		t.Logf("%d relays around a failover, %d of them on a detour", relays, detours)
		if detours > 30 {
			t.Errorf("%d detours", detours)
		}
		c.lightLoad(short.Runs(29))
		if relays, _ := c.relayed(); relays > 0 {
			t.Errorf("%d relays after healing", relays)
		}
	})
}

func (c *cluster) lightLoad(seconds int) {
	c.t.Helper()
	for range seconds {
		c.load(200*time.Millisecond, c.ids...)
		time.Sleep(800 * time.Millisecond)
	}
}

// serveAfterFailover checks that there is a new leader, and lets two seconds pass.
func (c *cluster) serveAfterFailover(old string) {
	c.t.Helper()
	began := time.Now()
	rest := c.others(old)
	c.want("write_ok", rest[0], "write", `"key":"fixed","value":1`)
	c.t.Logf("outage %v", time.Since(began))
	time.Sleep(2*time.Second - time.Since(began))
	if got := c.status(rest[0]).Leader; got == old {
		c.t.Errorf("still led by %s", got)
	}
}

// Relayed round trips are longer. Soon after healing, they must no longer delay a failover.
func TestDetoursDoNotSlowLaterFailovers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 50*time.Millisecond, fleet(5)...)
		c.ready()
		time.Sleep(time.Second)
		c.cutAll(neighbors(5))
		time.Sleep(2 * time.Second)
		c.cutAll(none)
		time.Sleep(2 * time.Second)
		leader := c.status(c.ids[0]).Leader
		began := time.Now()
		c.isolate(leader, true)
		for c.ask(c.others(leader)[0], "write", `"key":1,"value":1`) != "write_ok" {
			time.Sleep(time.Millisecond)
		}
		if outage := time.Since(began); outage > 800*time.Millisecond {
			t.Errorf("outage of %v", outage)
		} else {
			t.Logf("outage of %v", outage)
		}
	})
}

// With half of all links cut at random, floods do not cause further floods, and relays stop after
// healing.
func TestNoRelayStorm(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		nodes    int
		measured int // relays a second
		slow     bool
	}{{7, 580, false}, {9, 1000, true}} {
		n, measured := c.nodes, c.measured
		runRow(t, fmt.Sprint(n, " nodes"), c.slow, func(t *testing.T) {
			c := startCluster(t, 10*time.Millisecond, fleet(n)...)
			c.ready()
			random := rand.New(rand.NewPCG(1, uint64(n)))
			c.cutAll(func(int, int) bool { return random.IntN(2) == 0 })
			time.Sleep(time.Second)
			c.relayed()
			time.Sleep(time.Second)
			relays, detours := c.relayed()
			t.Logf("%d nodes: %d relays a second, %d of them on a detour", n, relays, detours)
			if relays > 2*measured {
				t.Errorf("%d nodes: %d relays a second", n, relays)
			}
			c.cutAll(none)
			settled := time.Now().Add(time.Second) // a detour ends only with the next probe
			c.serveUntil(time.Second)
			time.Sleep(time.Until(settled))
			c.relayed()
			time.Sleep(500 * time.Millisecond)
			if relays, _ := c.relayed(); relays > 0 {
				t.Errorf("%d nodes: %d relays after healing", n, relays)
			}
		})
	}
}

// lone is n1 of three nodes, and the messages that it has sent to its peers, which the test plays.
type lone struct {
	*cluster
	printed []jsonl.Message
}

// alone runs a test with n1, which has received its init if joined is true.
func alone(t *testing.T, joined bool, test func(*lone)) {
	synctest.Test(t, func(t *testing.T) {
		l := &lone{cluster: newCluster(t, 0, three...)}
		l.watch(func(m jsonl.Message, _ []byte) { l.printed = append(l.printed, m) })
		l.launchNode("n1", Options{Seed: 1, ElectionTimeout: 10_000})
		if joined {
			l.initNode("n1", []string{"n3", "n2", "n1"})
		}
		test(l)
	})
}

const preVote = `{"type":"pre_vote","term":1,` +
	`"message":{"BegunAt":0,"Vote":{"LastIndex":0,"LastTerm":0}}}`

// relays sends a relay to n1, and describes the relays that n1 sends in response.
func (l *lone) relays(src, from, to, heard string) (sent []string) {
	synctest.Wait() // until n1 prints nothing any more
	l.printed = nil
	l.send(src, "n1", relay(from, to, heard, preVote))
	synctest.Wait()
	for _, m := range l.printed {
		if m.Body.Type() == "relay" {
			f := jsonl.Fields{Object: m.Body}
			sent = append(sent, fmt.Sprintf("%s to %s at %s", f.Name("from"), f.Name("to"), m.Dest))
			if f.Nested("body").Type() == "" {
				l.t.Errorf("%s: %v", m.Body.Text(), f.Err)
			}
		}
	}
	return sent
}

func (l *lone) wantRelays(src, from, to, heard string, want ...string) {
	l.t.Helper()
	if got := l.relays(src, from, to, heard); !slices.Equal(got, want) {
		l.t.Errorf("relay by %s from %s to %s, heard through %q: sent %q, want %q", src, from, to, heard, got, want)
	}
}

func TestWhatIsRelayed(t *testing.T) {
	alone(t, false, func(l *lone) {
		l.wantRelays("n2", "n2", "n3", "")
		if len(l.printed) > 0 {
			t.Errorf("wrote before init: %v", l.printed)
		}
	})
	alone(t, true, func(l *lone) {
		l.wantRelays("n2", "n2", "n3", "") // n3 may not exist yet
		l.wantRelays("n2", "n2", "n1", "")
		for _, m := range l.printed {
			if m.Dest == "n3" {
				t.Errorf("wrote to n3, which may not exist yet: %s", m.Body.Text())
			}
		}
		l.wantRelays("n3", "n3", "n2", "", "n3 to n2 at n2") // n2 has been heard
		l.send("n3", "n1", preVote)
		l.wantRelays("n2", "n2", "n3", "", "n2 to n3 at n3")
	})
	alone(t, true, func(l *lone) {
		time.Sleep(silence)
		l.wantRelays("n2", "n2", "n3", "", "n2 to n3 at n3")
		l.wantRelays("n2", "n2", "n3", "n1", "n2 to n3 at n3")
		l.wantRelays("n2", "n2", "n3", "n3", "n2 to n3 at n3")
		l.wantRelays("n2", "n2", "n3", "n2") // hears through itself
		l.wantRelays("n2", "n2", "n3", "n9")
		l.wantRelays("n3", "n2", "n3", "") // back to where it came from
		l.wantRelays("n3", "n2", "n2", "")
		l.wantRelays("n2", "n1", "n3", "")
		l.wantRelays("n2", "n9", "n3", "")
		l.wantRelays("n2", "n2", "n9", "")
		l.wantRelays("n2", "n2", "n2", "")
		l.wantRelays("n9", "n2", "n3", "")
		l.wantRelays("c1", "c1", "n3", "")
		if len(l.printed) > 0 {
			t.Errorf("wrote %v", l.printed)
		}
		if got := l.status("n1").Role; got == "leader" {
			t.Errorf("role %s", got)
		}
	})
}

func TestFollowerThatReachesOnlyItsLeaderReads(t *testing.T) {
	t.Parallel()
	for _, minTimeout := range []int{100, 500} { // as under Maelstrom, and under serve
		synctest.Test(t, func(t *testing.T) {
			o := Options{Seed: 1, Thrifty: true, MinElectionTimeout: minTimeout}
			c := startClusterWith(t, o, time.Millisecond, five...)
			followers := c.others(c.ready())
			c.serveUntil(0)
			for _, other := range followers[1:] {
				c.Cut(followers[0], other, true)
				c.Cut(other, followers[0], true)
			}
			for pause := range time.Duration(5) {
				time.Sleep(pause * time.Second)
				c.want("read_ok 1", followers[0], "read", `"key":"fixed"`)
			}
		})
	}
}

// In a ring of three, every round trip takes a detour.
func TestSlowRingServesFromTheStart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 500*time.Millisecond, fleet(3)...)
		c.cutAll(ring(3, 1))
		time.Sleep(15 * time.Second)
		c.serveUntil(0)
		c.load(5*time.Second, c.ids...)
	})
}
