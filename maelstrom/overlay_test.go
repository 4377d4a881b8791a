package maelstrom

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/scripts/short"
)

const (
	wait  = 120 * time.Millisecond // the patience of the links under test: heartbeats of 33 ms, a round trip of 20 ms
	pulse = 33 * time.Millisecond
)

// wire is a link of n1 with n2, and a clock.
type wire struct {
	*testing.T
	*link
	now time.Duration
}

func newWire(t *testing.T) *wire { return &wire{t, newLink("n1", "n2"), time.Second} }

// directRoute is how a message goes where nothing is cut.
var directRoute = route{direct: true, heard: "n2"}

func (w *wire) sends(want route) {
	w.Helper()
	if got := w.route(w.now, wait); got != want {
		w.Errorf("at %v: %+v, want %+v", w.now, got, want)
	}
}

func (w *wire) hears(by, heard string) { w.hear(w.now, by, heard) }

// silence sends every pulse, hears nothing, and returns when it flooded.
func (w *wire) silence(d time.Duration) (floods []time.Duration) {
	w.Helper()
	for end := w.now + d; w.now < end; w.now += pulse {
		r := w.route(w.now, wait)
		if r.flood {
			floods = append(floods, w.now)
		}
		if !r.direct || r.through != "" {
			w.Errorf("at %v: %+v to a peer that is silent", w.now, r)
		}
	}
	return floods
}

func TestOrdinaryLinkIsPlain(t *testing.T) {
	w := newWire(t)
	for range 100 { // a leader and its follower
		w.sends(directRoute)
		w.now += 20 * time.Millisecond
		w.hears("", "n1")
		w.now += pulse
	}
	for range 10 { // pre-votes after minutes of silence
		w.now += 3 * time.Minute
		w.sends(directRoute)
		w.now += 20 * time.Millisecond
		w.hears("", "n1")
		w.sends(directRoute)
	}
	for range 10 { // messages that nobody answers, with pauses
		w.now += longPause*wait + 1
		w.sends(directRoute)
	}
	w.now += time.Hour
	for range 3 { // a burst of them
		w.sends(directRoute)
		w.now += wait / 3
	}
	w.sends(directRoute)
}

func TestSilentPeerIsFloodedEverLess(t *testing.T) {
	w := newWire(t)
	began := w.now
	floods := w.silence(time.Minute)
	if first := floods[0] - began; first <= wait || first > wait+2*pulse {
		t.Errorf("first flood after %v", first)
	}
	gap := wait
	for i := range floods[1:] {
		if got := floods[i+1] - floods[i]; got < gap || got > gap+pulse {
			t.Errorf("pause %d is %v, want %v", i, got, gap)
		}
		gap = min(2*gap, maxFloodGap*wait)
	}
	if most := int(time.Minute/(maxFloodGap*wait)) + 5; len(floods) > most {
		t.Errorf("%d floods in a minute", len(floods))
	}
	if r := w.route(w.now, wait); r.heard != "" {
		t.Errorf("claims to hear it through %q", r.heard)
	}
	w.hears("", "n1") // it is back
	w.sends(directRoute)
}

func TestDetour(t *testing.T) {
	w := newWire(t)
	w.silence(3 * wait)
	w.hears("n3", "") // it does not hear us either, but n3 hears it
	w.sends(route{direct: true, through: "n3", heard: "n3"})
	w.hears("n3", "n3")
	probes := 0
	for range 60 {
		r := w.route(w.now, wait)
		if r.direct {
			probes++
		}
		if r.direct = false; r != (route{through: "n3", heard: "n3"}) {
			t.Errorf("%+v", r)
		}
		w.now += pulse
		w.hears("n3", "n3")
	}
	if want := int(60 * pulse / wait); probes < want-2*want/10-1 || probes > want+1 {
		t.Errorf("%d probes in %v", probes, 60*pulse)
	}
	w.hears("n4", "n5") // it changes its mind, and its messages their way
	if r := w.route(w.now, wait); r.through != "n5" || r.heard != "n4" {
		t.Errorf("%+v", r)
	}
	w.hears("", "n5") // our direction is healed first
	if r := w.route(w.now, wait); r.through != "n5" || r.heard != "n2" {
		t.Errorf("%+v", r)
	}
	w.hears("", "n1")
	w.sends(directRoute)
	w.now += time.Hour
	w.sends(directRoute)
}

// The relay may fail too. Then it is as if nobody had ever known a way.
func TestDetourThatFails(t *testing.T) {
	w := newWire(t)
	w.hears("n3", "n3")
	began := w.now
	flooded := time.Duration(0)
	for ; w.now < began+time.Second && flooded == 0; w.now += pulse {
		if r := w.route(w.now, wait); r.flood {
			flooded = w.now - began
		}
	}
	if flooded <= wait || flooded > wait+2*pulse {
		t.Errorf("a relay failed, and that was noticed after %v", flooded)
	}
}

// We hear it directly, and it says that it does not hear us.
func TestOneWayLink(t *testing.T) {
	w := newWire(t)
	w.hears("", "")
	w.sends(route{direct: true, flood: true, heard: "n2"})
	w.sends(route{direct: true, heard: "n2"}) // not so soon again
	w.now += pulse
	w.hears("", "n3") // by now one of the copies has reached it
	w.sends(route{direct: true, through: "n3", heard: "n2"})
	w.sends(route{through: "n3", heard: "n2"})

	w = newWire(t) // the other end: what it says comes through n3 only
	w.hears("n3", "n1")
	w.sends(route{direct: true, heard: "n3"})
	w.hears("n3", "n1")
	w.now += wait + 1
	w.sends(directRoute) // not known for long: say nothing rather than something old
}

// fleet returns n names.
func fleet(n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprintf("n%d", i))
	}
	return ids
}

func bubble(t *testing.T, latency time.Duration, n int, test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, latency, fleet(n)...)
		defer c.close()
		test(t, c)
	})
}

// asked is a request under way.
type asked struct {
	node, want string
	box        chan map[string]json.RawMessage
}

// load asks at every one of some nodes, five times a second, and wants every request to be served.
func (c *cluster) load(d time.Duration, nodes ...string) {
	c.t.Helper()
	var all []asked
	for i := range int(d / (200 * time.Millisecond)) {
		for _, id := range nodes {
			all = append(all,
				asked{id, "write_ok", c.start(id, "write", fmt.Sprintf(`"key":%q,"value":%d`, id, i))},
				asked{id, "read_ok 1", c.start(id, "read", `"key":"fixed"`)})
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

// ready writes what load reads, as soon as it can.
func (c *cluster) ready() (leader string) {
	c.want("write_ok", c.ids[0], "write", `"key":"fixed","value":1`)
	return string(c.status(c.ids[0]).Leader)
}

func (c *cluster) others(id string) []string {
	return slices.DeleteFunc(slices.Clone(c.ids), func(other string) bool { return other == id })
}

// serveUntil wants every node to serve within a time.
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

func neighbours(n int) func(from, to int) bool {
	return func(from, to int) bool { return to != (from+1)%n && from != (to+1)%n }
}

func none(int, int) bool { return false }

// healed heals everything, and wants relays to stop within a second, and everything to be as
// before.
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
	for _, r := range short.Some([]struct {
		name  string
		nodes int
		cut   func(from, to int) bool
		cold  bool
		most  int // relays a second, with 10 requests a second at each node: twice of what was measured
	}{
		{"one way", 3, ring(3, 1), false, 540},
		{"the other way", 3, ring(3, 2), true, 540},
		{"both ways", 5, neighbours(5), false, 860},
	}) {
		t.Run(r.name, func(t *testing.T) {
			bubble(t, 10*time.Millisecond, r.nodes, func(t *testing.T, c *cluster) {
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
		})
	}
}

// Where the links are cut from the start, so that nobody can be elected without detours, they are
// tried long before the first clients give up.
func TestStartInARing(t *testing.T) {
	t.Parallel()
	for step := 1; step <= 2; step++ {
		for seed := range short.Runs[uint64](5) {
			synctest.Test(t, func(t *testing.T) {
				c := startClusterWith(t, Options{Seed: seed + 1}, 10*time.Millisecond, fleet(3)...)
				defer c.close()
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

// Whatever the time-outs are set to, a pause between two elections is not taken for a rest.
func TestRingWithQuickHeartbeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, ElectionTimeout: 1000, Heartbeat: 20}, 10*time.Millisecond, fleet(3)...)
		defer c.close()
		c.cutAll(ring(3, 1))
		time.Sleep(5 * time.Second)
		c.serveUntil(0)
	})
}

func TestFollowerCutFromItsLeader(t *testing.T) {
	t.Parallel()
	for _, cut := range short.Some([]struct {
		nodes int
		way   string
	}{{3, "to it"}, {3, "from it"}, {5, "both"}}) {
		t.Run(fmt.Sprintf("%d nodes, %s", cut.nodes, cut.way), func(t *testing.T) {
			bubble(t, 10*time.Millisecond, cut.nodes, func(t *testing.T, c *cluster) {
				leader := c.ready()
				follower := c.others(leader)[0]
				term := c.status(leader).Term
				time.Sleep(500 * time.Millisecond)
				c.cutLink(leader, follower, cut.way != "from it")
				c.cutLink(follower, leader, cut.way != "to it")
				time.Sleep(time.Second)
				c.load(time.Second, c.ids...)
				c.healed()
				if s := c.status(follower); s.Term != term || string(s.Leader) != leader {
					t.Errorf("the leader was %s in term %d and is %s in term %d", leader, term, s.Leader, s.Term)
				}
			})
		})
	}
}

// What an isolated node costs: nobody can reach it, and nobody tries too often. Nor does it disturb
// anybody when it is back.
func TestIsolatedNode(t *testing.T) {
	t.Parallel()
	// Detours a second, as measured (55 with nine nodes). Once in eight times its patience the
	// leader floods through n-2 nodes, who pass it on, and the isolated node through n-2 nodes to
	// each of n-1. What else is sent between the two is wrapped, but not more than before.
	for _, c := range short.Some([]struct{ n, measured int }{{3, 4}, {5, 17}}) {
		n, measured := c.n, c.measured
		bubble(t, 10*time.Millisecond, n, func(t *testing.T, c *cluster) {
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
			if s := c.status(alone); s.Term != term || string(s.Leader) != leader {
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

// Where nothing is cut, nothing is relayed, from the first message on, whatever the latency, and
// even if it was not expected.
func TestNothingIsRelayedWithoutNeed(t *testing.T) {
	t.Parallel()
	for _, latency := range short.Some([]time.Duration{0, 200 * time.Millisecond}) {
		bubble(t, latency, 5, func(t *testing.T, c *cluster) {
			c.serveUntil(3 * time.Second)
			c.load(time.Second, c.ids...)
			time.Sleep(2 * time.Second)
			if relays, _ := c.relayed(); relays > 0 {
				t.Errorf("latency %v: %d relays", latency, relays)
			}
		})
	}
}

// Answers that are late, as long lines take their time on a slow network, are no reason for detours
// if whoever carries the messages knows that they get there. What takes a detour would only
// overtake others, be refused, and be sent again.
func TestSlowLinkIsNoCut(t *testing.T) {
	t.Parallel()
	bubble(t, 10*time.Millisecond, 3, func(t *testing.T, c *cluster) {
		leader := c.ready()
		slow := c.others(leader)[0]
		time.Sleep(time.Second)
		c.relayed()
		c.isolate(slow, true) // nothing of what is under way has arrived
		for range 20 {
			for _, id := range c.others(slow) {
				c.line(id, fmt.Sprintf(`{"src":%q,"dest":%q,"body":{"type":"linked"}}`, slow, id))
				c.line(slow, fmt.Sprintf(`{"src":%q,"dest":%q,"body":{"type":"linked"}}`, id, slow))
			}
			time.Sleep(100 * time.Millisecond)
		}
		if relays, _ := c.relayed(); relays > 0 {
			t.Errorf("%d relays", relays)
		}
	})
}

// Nor is a leader missed while a long line of it is coming in.
func TestLongLineIsNoSilence(t *testing.T) {
	t.Parallel()
	bubble(t, 10*time.Millisecond, 3, func(t *testing.T, c *cluster) {
		leader := c.ready()
		others := c.others(leader)
		c.isolate(leader, true)
		for range 8 { // twice as long as anybody waits otherwise
			for _, id := range others {
				c.line(id, fmt.Sprintf(`{"src":%q,"dest":%q,"body":{"type":"talks"}}`, leader, id))
			}
			time.Sleep(50 * time.Millisecond)
		}
		if s := c.status(others[0]); string(s.Leader) != leader || s.Term != 1 {
			t.Errorf("%q leads in term %d", s.Leader, s.Term)
		}
	})
}

func TestRelaysAroundAFailover(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, ElectionTimeout: 300}, 10*time.Millisecond, fleet(3)...)
		defer c.close()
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

// serveAfterFailover wants another leader, and two seconds to pass.
func (c *cluster) serveAfterFailover(old string) {
	c.t.Helper()
	began := time.Now()
	rest := c.others(old)
	c.want("write_ok", rest[0], "write", `"key":"fixed","value":1`)
	c.t.Logf("outage %v", time.Since(began))
	time.Sleep(2*time.Second - time.Since(began))
	if got := string(c.status(rest[0]).Leader); got == old {
		c.t.Errorf("still led by %s", got)
	}
}

// Relayed round trips are longer. Soon after healing that must not delay a failover any more.
func TestDetoursDoNotSlowLaterFailovers(t *testing.T) {
	t.Parallel()
	bubble(t, 50*time.Millisecond, 5, func(t *testing.T, c *cluster) {
		c.ready()
		time.Sleep(time.Second)
		c.cutAll(neighbours(5))
		time.Sleep(2 * time.Second)
		c.cutAll(none)
		time.Sleep(2 * time.Second)
		leader := string(c.status(c.ids[0]).Leader)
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

// Floods are not answered by floods without end: among many nodes with half of all links cut at
// random, relays stay within what the heartbeats call for, and they end.
func TestNoRelayStorm(t *testing.T) {
	t.Parallel()
	for _, c := range short.Some([]struct{ nodes, measured int }{{7, 580}, {9, 1000}}) { // relays a second
		n, measured := c.nodes, c.measured
		bubble(t, 10*time.Millisecond, n, func(t *testing.T, c *cluster) {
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
			c.serveUntil(time.Second)
			c.relayed()
			time.Sleep(500 * time.Millisecond)
			if relays, _ := c.relayed(); relays > 0 {
				t.Errorf("%d nodes: %d relays after healing", n, relays)
			}
		})
	}
}

// lone is n1 of three nodes, whose peers are played by the test, and all it prints to them.
type lone struct {
	*network
	printed []message
}

// alone runs n1, before init if so wanted, until the end of the test.
func alone(t *testing.T, joined bool, test func(*lone)) {
	synctest.Test(t, func(t *testing.T) {
		l := &lone{network: newNetwork(t, 0, "n1", "n2", "n3")}
		f := newFeed()
		l.attach("n1", f)
		out := &lineWriter{take: func(line []byte) {
			m, err := parseMessage(slices.Clone(line))
			if err == nil && strings.HasPrefix(m.Dest, "c") {
				l.network.route("n1", line)
				return
			}
			l.printed = append(l.printed, m)
		}}
		done := make(chan error)
		go func() { done <- Serve(f, out, io.Discard, Options{Seed: 1, ElectionTimeout: 10_000}) }()
		if joined {
			l.expect("c0", "1")
			l.line("n1", `{"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n3","n2","n1"],"msg_id":1}}`)
		}
		test(l)
		_ = f.Close()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

const preVote = `{"type":"pre_vote","term":1,"message":{}}`

// relays sends a relay, and returns where to n1 sent relays thereupon, and of which way.
func (l *lone) relays(src, from, to, heard string) (sent []string) {
	synctest.Wait() // until n1 prints nothing any more
	l.printed = nil
	l.line("n1", fmt.Sprintf(`{"src":%q,"dest":"n1","body":{"type":"relay","from":%q,"to":%q,"heard":%q,"body":%s}}`, src, from, to, heard, preVote))
	synctest.Wait()
	for _, m := range l.printed {
		if m.kind() == kindRelay {
			w, err := unwrap(m.body)
			if err != nil {
				l.t.Errorf("%s: %v", m.Body, err)
			}
			sent = append(sent, fmt.Sprintf("%s to %s at %s", w.from, w.to, m.Dest))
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
				t.Errorf("wrote to n3, which may not exist yet: %s", m.Body)
			}
		}
		l.wantRelays("n3", "n3", "n2", "", "n3 to n2 at n2") // n2 has been heard
		l.line("n1", `{"src":"n3","dest":"n1","body":`+preVote+`}`)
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

func TestRelayedTwiceIsNotRelayed(t *testing.T) {
	ids := []string{"n1", "n2", "n3", "n4"}
	out := newOutput(io.Discard, newDrops(slog.New(slog.DiscardHandler)))
	s := &server{log: slog.New(slog.DiscardHandler), drops: out.drops, out: out, node: newNode(out)}
	out.name("n1", ids)
	s.node.Init("n1", ids)
	s.member = &member{id: "n1", ids: ids, peers: map[string]*peer{}, now: func() time.Duration { return time.Hour }}
	for _, id := range ids[1:] {
		s.member.peers[id] = &peer{link: newLink("n1", id)}
	}
	receive := func(src, from, to string) (sent string) {
		out.queue = nil
		m, err := parseMessage(fmt.Appendf(nil,
			`{"src":%q,"dest":"n1","body":{"type":"relay","from":%q,"to":%q,"heard":"","body":%s}}`, src, from, to, preVote))
		if err != nil {
			t.Fatal(err)
		}
		s.receive(m, kindRelay)
		return string(out.queue)
	}
	if got := receive("n2", "n2", "n4"); !strings.HasPrefix(got, `{"src":"n1","dest":"n4"`) {
		t.Errorf("sent %q", got)
	}
	if got := receive("n3", "n2", "n4"); got != "" {
		t.Errorf("two hops: sent %s", got)
	}
	out.writing = maxQueuedForPeers + 1
	if got := receive("n2", "n2", "n4"); got != "" || out.drops.snapshot()[dropFull] != 1 {
		t.Errorf("crowded, and sent %q", got)
	}
	s.member.now = func() time.Duration { return 0 } // the silence: n3 has been heard, n4 has not
	s.member.peers["n3"].heard.Store(true)
	out.writing, out.queue = 0, nil
	s.dispatch("n3", raft.Message{Message: core.Message{Body: raft.ReadRequest{}}}, route{direct: true, flood: true}, 0)
	if got := string(out.queue); strings.Contains(got, `"dest":"n4"`) || strings.Contains(got, `"dest":"n2"`) {
		t.Errorf("flooded through nodes that may not exist yet: %s", got)
	}
}

func TestLinkPatience(t *testing.T) {
	const ms = time.Millisecond
	rtt := raft.RoundTrip{Mean: 20 * ms}
	for _, c := range []struct {
		s       raft.Status
		guessed time.Duration
		want    time.Duration
	}{
		{raft.Status{Heartbeat: 40 * ms, ElectionTimeout: 240 * ms, RoundTrip: rtt, MeasuredAt: 1}, 100 * ms, 140 * ms},
		{raft.Status{Heartbeat: 10 * ms, ElectionTimeout: 2000 * ms, RoundTrip: rtt, MeasuredAt: 1}, 0, 1020 * ms},
		{raft.Status{Heartbeat: 100 * ms, ElectionTimeout: 300 * ms, RoundTrip: rtt, MeasuredAt: 1}, 0, 320 * ms},
		{raft.Status{Heartbeat: 40 * ms, ElectionTimeout: 240 * ms, RoundTrip: rtt}, 0, 500 * ms},
		{raft.Status{Heartbeat: 400 * ms, ElectionTimeout: 2400 * ms, RoundTrip: rtt}, 0, 1220 * ms},
		{raft.Status{Heartbeat: 40 * ms, ElectionTimeout: 240 * ms, RoundTrip: rtt}, 10 * ms, 160 * ms},
		{raft.Status{Heartbeat: 40 * ms, ElectionTimeout: 240 * ms, RoundTrip: rtt}, 200 * ms, 500 * ms},
	} {
		if got := linkPatience(c.s, c.guessed); got != c.want {
			t.Errorf("%+v, guessed %v: %v, want %v", c.s, c.guessed, got, c.want)
		}
	}
}
