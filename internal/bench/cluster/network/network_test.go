package network

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/protocol"
)

// recorder is a node's stdin that records each line and its arrival time.
type recorder struct {
	mu    sync.Mutex
	clock clock.Clock
	got   []string
}

func (r *recorder) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for line := range strings.Lines(string(p)) {
		var m struct {
			Body struct{ Type string }
		}
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			return 0, err
		}
		r.got = append(r.got, fmt.Sprintf("%s@%g", m.Body.Type, float64(r.clock.Now().Microseconds())/1000))
	}
	return len(p), nil
}

func (r *recorder) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(r.got, " ")
}

// wire builds a router with nodes n0, n1 and n2 in a synctest bubble. The nodes stop
// with the test, or earlier if it calls end.
func wire(t *testing.T, cfg Config) (rt *Network, sinks map[string]*recorder, end func()) {
	t.Helper()
	rt = New(cfg)
	sinks = map[string]*recorder{}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for _, id := range protocol.Names(3) {
		sink := &recorder{clock: rt.Clock}
		sinks[id] = sink
		ib := rt.AddNode(id)
		wg.Go(func() { rt.Feed(ctx, id, ib, sink) })
	}
	t.Cleanup(wg.Wait)
	return rt, sinks, func() { cancel(); wg.Wait() }
}

func post(t *testing.T, rt *Network, src, dest, kind string) {
	t.Helper()
	body := []byte(fmt.Sprintf(`{"type":%q}`, kind))
	if f := rt.SendFromNode(src, protocol.Message{Src: src, Dest: dest, Kind: kind, Body: body}); f != nil {
		t.Fatal(f.Why)
	}
}

func constantLatency(ms int) Config {
	return Config{Clock: clock.New(), Sleep: clock.Sleep, Seed: 5, Delay: Delay{Mean: time.Duration(ms) * time.Millisecond, Dist: DistConstant}}
}

// While the first message is not due, it blocks all others, even a client request without delay.
func TestHeadOfLine(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rt, sinks, _ := wire(t, constantLatency(100))
		c := rt.AddClient()
		post(t, rt, "n0", "n1", "a")
		synctest.Wait() // the feeder has taken a and sleeps on it
		rt.sendFromClient(protocol.Message{Src: c.ID, Dest: "n1", Body: []byte(`{"type":"request"}`)})
		rt.sendFromClient(protocol.Message{Src: c.ID, Dest: "n2", Body: []byte(`{"type":"request"}`)})
		time.Sleep(30 * time.Millisecond)
		post(t, rt, "n0", "n1", "b")
		post(t, rt, "n1", "n1", "self")
		time.Sleep(time.Second)
		if got := sinks["n1"].String(); got != "a@100 request@100 b@130 self@130" {
			t.Error(got)
		}
		if got := sinks["n2"].String(); got != "request@0" {
			t.Error(got)
		}
		s := rt.Snapshot()
		if s.Servers.Sent != 3 || s.Clients.Sent != 2 || s.All.Sent != 5 || s.All.Received != 5 || s.Servers.Received != 3 || s.ServersByType["self"] != 1 {
			t.Errorf("%+v", s)
		}
	})
}

// The extra delay of a slow node does not hold up the messages of the others.
func TestSlowNodeDelaysNoOtherLink(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rt, sinks, _ := wire(t, constantLatency(50))
		rt.SetWeather(Weather{Slow: map[string]bool{"n2": true}})
		post(t, rt, "n2", "n1", "slow")
		time.Sleep(10 * time.Millisecond)
		post(t, rt, "n0", "n1", "sound")
		time.Sleep(time.Second)
		if got := sinks["n1"].String(); got != "sound@60 slow@300" {
			t.Error(got)
		}
	})
}

// A partition applies when a message is dequeued, not when it is due.
func TestPartitionAtPoll(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rt, sinks, _ := wire(t, constantLatency(100))
		post(t, rt, "n0", "n1", "taken-before")
		synctest.Wait()
		rt.SetWeather(Weather{Grudge: Split([]string{"n0"}, []string{"n1", "n2"})})
		post(t, rt, "n0", "n1", "taken-after-heal")
		post(t, rt, "n0", "n2", "dropped-at-once") // n2 is idle
		post(t, rt, "n2", "n1", "other-side")
		synctest.Wait()
		time.Sleep(50 * time.Millisecond)
		rt.SetWeather(Weather{Grudge: nil})
		time.Sleep(time.Second)
		if got := sinks["n1"].String(); got != "taken-before@100 taken-after-heal@100 other-side@100" {
			t.Error(got)
		}
		if got := sinks["n2"].String(); got != "" {
			t.Error(got)
		}
		if s := rt.Snapshot(); s.Dropped != 1 || s.Servers.Sent != 4 || s.Servers.Received != 3 {
			t.Errorf("%+v", s)
		}
	})
}

// Only the named direction is cut, and self-sends never.
func TestOneWayGrudge(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rt, sinks, _ := wire(t, constantLatency(0))
		g := Grudge{}
		g.Cut("n0", "n1")
		rt.SetWeather(Weather{Grudge: g})
		post(t, rt, "n0", "n1", "no")
		post(t, rt, "n1", "n0", "yes")
		post(t, rt, "n1", "n1", "self")
		synctest.Wait()
		if sinks["n1"].String() != "self@0" || sinks["n0"].String() != "yes@0" {
			t.Error(sinks["n0"], sinks["n1"])
		}
	})
}

// Maelstrom sleeps a whole number of milliseconds.
func TestQuirkTruncates(t *testing.T) {
	t.Parallel()
	for quirks, want := range map[bool]string{false: "a@10 b@19.9", true: "a@10 b@19"} {
		synctest.Test(t, func(t *testing.T) {
			o := constantLatency(10)
			o.Quirks = quirks
			rt, sinks, _ := wire(t, o)
			post(t, rt, "n0", "n1", "a")
			synctest.Wait()
			time.Sleep(9900 * time.Microsecond)
			post(t, rt, "n0", "n1", "b") // stamped at 9.9 ms, taken at 10 ms
			time.Sleep(time.Second)
			if got := sinks["n1"].String(); got != want {
				t.Errorf("quirks %v: %s", quirks, got)
			}
		})
	}
}

// stuck is the stdin of a node that does not read.
type stuck struct{ released chan struct{} }

func (s stuck) Write([]byte) (int, error) {
	<-s.released
	return 0, io.ErrClosedPipe
}

func TestStuckNodeBlocksNoOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rt, sinks, _ := wire(t, constantLatency(0))
		ctx, cancel := context.WithCancel(t.Context())
		s := stuck{make(chan struct{})}
		ib := rt.AddNode("n3")
		done := make(chan struct{})
		go func() { rt.Feed(ctx, "n3", ib, s); close(done) }()
		for range 1000 {
			post(t, rt, "n0", "n3", "x")
		}
		post(t, rt, "n0", "n1", "y")
		synctest.Wait()
		if sinks["n1"].String() != "y@0" {
			t.Error(sinks["n1"])
		}
		close(s.released) // after the error the rest is thrown away
		synctest.Wait()
		cancel()
		<-done
	})
}

func TestLatencyDistributions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		dist           string
		mean, low, max int
		average        float64
	}{
		{DistConstant, 10, 10, 10, 10},
		{DistUniform, 10, 0, 19, 9.5},
		{DistExponential, 10, 0, 1000, 9.5},
		{DistConstant, 0, 0, 0, 0},
		{DistUniform, 0, 0, 0, 0},
		{DistExponential, 0, 0, 0, 0},
	} {
		r := clock.Stream(1, "delay", c.dist)
		sum, n := 0, 200_000
		for range n {
			d := int((Delay{time.Duration(c.mean) * time.Millisecond, c.dist}).draw(r).Milliseconds())
			if d < c.low || d > c.max {
				t.Fatalf("%s %d: %d", c.dist, c.mean, d)
			}
			sum += d
		}
		if got := float64(sum) / float64(n); got < c.average-0.15 || got > c.average+0.15 {
			t.Errorf("%s %d: mean %.2f, want %.2f", c.dist, c.mean, got, c.average)
		}
	}
}

// The k-th delay of a link is the same whatever
// other links do.
func TestDelaysDependOnSeedAlone(t *testing.T) {
	t.Parallel()
	o := constantLatency(100)
	o.Delay.Dist = DistExponential
	draws := func(seed uint64, others int) []time.Duration {
		o.Seed = seed
		rt := New(o)
		var out []time.Duration
		for range 20 {
			for range others {
				rt.Delay.draw(rt.linkRand("n1", "n0").delays)
			}
			out = append(out, rt.Delay.draw(rt.linkRand("n0", "n1").delays))
		}
		return out
	}
	a, b, c := fmt.Sprint(draws(1, 0)), fmt.Sprint(draws(1, 3)), fmt.Sprint(draws(2, 0))
	if a != b || a == c {
		t.Error(a, b, c)
	}
}

func TestClientTimesOutAndDiscardsLateReplies(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rt, sinks, _ := wire(t, constantLatency(0))
		c := rt.AddClient()
		answer := func(from string, id int) *protocol.Fault {
			return rt.SendFromNode(from, protocol.Message{Src: from, Dest: c.ID, Body: fmt.Appendf(nil, `{"type":"r","in_reply_to":%d}`, id)})
		}
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := c.Ask(ctx, "n0", "q", nil); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != time.Second {
			t.Error(err, time.Since(start))
		}
		var r Reply
		var err error
		done := make(chan struct{})
		go func() { r, err = c.Ask(t.Context(), "n0", "q", nil); close(done) }()
		synctest.Wait()
		if f := answer("n0", 1); f != nil {
			t.Error("a late reply was reported as a fault", f)
		}
		if f := answer("n2", 2); f != nil {
			t.Error(f)
		}
		<-done
		if id, _ := protocol.AsInt(r.Fields["in_reply_to"]); id != 2 || err != nil {
			t.Error(id, err)
		}
		checkStrayReplies(t, rt, c, answer)
		if s := rt.Snapshot(); s.LateReplies != 1 || s.ForeignReplies != 1 {
			t.Errorf("%+v", s)
		}
		if sinks["n0"].String() != "q@0 q@1000" {
			t.Error(sinks["n0"])
		}
	})
}

// checkStrayReplies verifies that any message other than the first reply to a request is a mild
// fault, and a severe one if the client is closed.
func checkStrayReplies(t *testing.T, rt *Network, c *Client, answer func(string, int) *protocol.Fault) {
	t.Helper()
	for id, why := range map[int]string{1: "second time", 2: "second time", 3: "was never sent", 0: "was never sent"} {
		if f := answer("n0", id); f == nil || !strings.Contains(f.Why, why) || !f.Mild {
			t.Errorf("%d: %+v", id, f)
		}
	}
	if f := rt.SendFromNode("n0", protocol.Message{Src: "n0", Dest: c.ID, Body: []byte(`{"in_reply_to":"2"}`)}); f == nil {
		t.Error("a string was accepted as in_reply_to")
	}
	rt.CloseClient(c)
	if f := answer("n0", 2); f == nil || f.Mild || !strings.Contains(f.Why, "closed") {
		t.Error("a message to a closed client was not rejected")
	}
}

func TestEncode(t *testing.T) {
	t.Parallel()
	line := encode(nil, 7, protocol.Message{Src: "c1", Dest: "n0", Body: []byte(`{"a":1}`)})
	if string(line) != `{"id":7,"src":"c1","dest":"n0","body":{"a":1}}`+"\n" || !json.Valid(bytes.TrimSpace(line)) {
		t.Errorf("%s", line)
	}
}

// TestFate checks the rates of loss, duplication and reordering.
func TestFate(t *testing.T) {
	t.Parallel()
	const n = 20_000
	unit := 10 * time.Millisecond
	r := clock.Stream(1, "fate", "a>b")
	before := *r
	if late := (Weather{}).fate(r, "a", "b", unit); len(late) != 1 || late[0] != 0 || *r != before {
		t.Errorf("without faults: %v", late)
	}
	for name, c := range map[string]struct {
		weather               Weather
		lost, twice, heldBack float64
	}{
		"loss":      {Weather{Loss: true}, lossShare, 0, 0},
		"duplicate": {Weather{Duplicate: true}, 0, duplicateShare, 0},
		"reorder":   {Weather{Reorder: true}, 0, 0, reorderShare},
		"slow src":  {Weather{Slow: map[string]bool{"a": true}}, 0, 0, 1},
		"slow dest": {Weather{Slow: map[string]bool{"b": true}}, 0, 0, 1},
		"slow else": {Weather{Slow: map[string]bool{"c": true}}, 0, 0, 0},
	} {
		var lost, twice, heldBack, copies float64
		for range n {
			late := c.weather.fate(r, "a", "b", unit)
			switch len(late) {
			case 0:
				lost++
			case 2:
				twice++
			}
			for _, d := range late {
				copies++
				if d > 0 {
					heldBack++
				}
				if d < 0 || d > slowLatencies*unit {
					t.Errorf("%s: %v late", name, d)
				}
			}
		}
		for _, x := range [][2]float64{{lost / n, c.lost}, {twice / n, c.twice}, {heldBack / copies, c.heldBack}} {
			if d := x[0] - x[1]; d > 0.015 || d < -0.015 {
				t.Errorf("%s: lost %v, twice %v, held back %v", name, lost/n, twice/n, heldBack/copies)
			}
		}
	}
}

func TestGrudgeWords(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(3)
	oneWay := Grudge{}
	oneWay.Cut("n0", "n1")
	for want, g := range map[string]Grudge{
		"none":                      nil,
		"n1 | n0 n2":                Split(nodes[1:2], []string{"n0", "n2"}),
		"n1 cannot receive from n0": oneWay,
		"n0 cannot receive from n2; n1 cannot receive from n0; n2 cannot receive from n1": OneWay([]string{"n2"}, []string{"n0"}).Union(OneWay([]string{"n0"}, []string{"n1"})).Union(OneWay([]string{"n1"}, []string{"n2"})),
	} {
		if got := g.Words(nodes); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
}

// A node that sends faster than its peers read is reported, unless the bench has paused those
// peers.
func TestFloodIsBlamedOnTheSender(t *testing.T) {
	t.Parallel()
	rt := New(constantLatency(0)) // no node reads
	for _, id := range protocol.Names(3) {
		rt.AddNode(id)
	}
	body := make([]byte, maxWaiting/8)
	send := func(src, dest string) *protocol.Fault {
		return rt.SendFromNode(src, protocol.Message{Src: src, Dest: dest, Kind: "x", Body: body})
	}
	rt.SetWeather(Weather{Paused: map[string]bool{"n1": true}})
	for range 9 {
		if f := send("n0", "n1"); f != nil {
			t.Fatal("n1 is stopped, but", f.Why)
		}
	}
	if s := rt.Snapshot(); s.Lost != 1 || rt.waiting.Load() > maxWaiting+10_000 {
		t.Errorf("%d messages were lost, and %d bytes are queued", s.Lost, rt.waiting.Load())
	}
	rt.SetWeather(Weather{})
	if f := send("n2", "n1"); f == nil || f.Node != "n0" || !strings.Contains(f.Why, "faster") {
		t.Errorf("%+v", f)
	}
	if f := send("n0", "n1"); f != nil {
		t.Error("the flood was reported twice")
	}
	rt.Abandon()
	if left := rt.waiting.Load(); left != 0 {
		t.Errorf("%d bytes are still queued", left)
	}
}

// The number and length of counted message types are bounded, and so is the size of a reply.
func TestOddMessagesAreBounded(t *testing.T) {
	t.Parallel()
	rt := New(constantLatency(0))
	rt.AddNode("n0")
	for i := range 1000 {
		rt.SendFromNode("n0", protocol.Message{Src: "n0", Dest: "n0", Kind: strings.Repeat("x", 1000) + fmt.Sprint(i), Body: []byte("{}")})
		rt.SendFromNode("n0", protocol.Message{Src: "n0", Dest: "n0", Kind: fmt.Sprint(i), Body: []byte("{}")})
	}
	if s := rt.Snapshot(); len(s.ServersByType) > maxTypes+1 || s.ServersByType["other"] == 0 {
		t.Errorf("%d types", len(s.ServersByType))
	}
	c := rt.AddClient()
	huge := fmt.Appendf(nil, `{"in_reply_to":1,"value":%q}`, strings.Repeat("x", maxReply))
	if f := rt.SendFromNode("n0", protocol.Message{Src: "n0", Dest: c.ID, Body: huge}); f == nil || !strings.Contains(f.Asks, "8 MiB") {
		t.Errorf("%+v", f)
	}
}

// Talk excludes replies, and messages of services and clients.
func TestTalk(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rt, _, _ := wire(t, constantLatency(0))
		c := rt.AddClient()
		rt.sendFromClient(protocol.Message{Src: c.ID, Dest: "n1", Body: []byte(`{}`)})
		for _, line := range []string{
			`{"src":"n0","dest":"n2","body":{"type":"a"}}`, `{"src":"n0","dest":"n1","body":{"type":"a","msg_id":1}}`,
			`{"src":"n1","dest":"n0","body":{"type":"a_ok","in_reply_to":1}}`,
		} {
			m, f := protocol.ParseLine([]byte(line), false)
			if f == nil {
				f = rt.SendFromNode(m.Src, m)
			}
			if f != nil {
				t.Fatal(f.Why)
			}
		}
		if got := fmt.Sprint(rt.Talk()); got != "map[n0:[n1 n2]]" {
			t.Error(got)
		}
	})
}
