package systemtest

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster"
	"maelraft/maelstrom"
	"maelraft/maelstrom/service"
)

// readIndex is a peer's message that changes nothing.
const readIndex = `{"type":"read_index","term":0,"message":{}}`

// delayedReadIndex is one whose stamp shows a long round trip.
const delayedReadIndex = `{"type":"read_index","term":0,"message":{"Round":0},"times":[1,1,0,0]}`

// timeToError returns how long a node without a quorum takes to reject a read, which arrives right
// behind a peer's message that has ended a silence.
func timeToError(t *testing.T, o Options, silentFor time.Duration) (took time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 0, "n1", "n2")
		c.launchAlone("n1", o)
		time.Sleep(silentFor)
		c.send("n2", "n1", readIndex)
		began := time.Now()
		if got := c.await(c.start("n1", "read", `"key":1`), time.Hour); got != "11" {
			t.Errorf("got %s, want 11", got)
		}
		took = time.Since(began)
	})
	return took
}

// --client-timeout holds, also if it is shorter than Maelstrom's timeout.
func TestClientTimeoutOption(t *testing.T) {
	for _, ms := range []int{300, 1000, 20_000} {
		got, want := timeToError(t, Options{Seed: 1, ClientTimeout: ms}, 0), time.Duration(ms)*time.Millisecond*85/100
		if (got - want).Abs() > 5*time.Millisecond {
			t.Errorf("--client-timeout %d: the reply took %v, want %v", ms, got, want)
		}
	}
}

// Only the clients of lin-kv wait for ten latencies. Maelstrom's others wait five seconds, and a
// later reply silences the node.
func TestEachWorkloadHasItsTimeout(t *testing.T) {
	t.Parallel()
	withCas := queueService()
	withCas.Ops["cas"] = service.Write
	for _, row := range []struct {
		name, workload string
		run            nodeFunc
		request        string
		fast, slow     time.Duration // the clients' timeout at latencies of 10 and 800 ms
	}{
		{"lin-kv", "", maelstrom.ServeUntil, "barrier", time.Second, 8 * time.Second},
		{"g-set", "g-set", maelstrom.ServeUntil, "read", 5 * time.Second, 5 * time.Second},
		{"a user's service", "", runner(queueService()), "list", time.Second, 5 * time.Second},
		{"one with cas", "", runner(withCas), "list", time.Second, 8 * time.Second},
	} {
		for latency, timeout := range map[time.Duration]time.Duration{
			10 * time.Millisecond: row.fast, 800 * time.Millisecond: row.slow,
		} {
			runRow(t, fmt.Sprint(row.name, " at ", latency), false, func(t *testing.T) {
				c := newCluster(t, latency, three...)
				c.run = row.run
				c.launch(Options{Seed: 1, Workload: row.workload, Prompt: true})
				time.Sleep(time.Second + 20*latency)
				c.isolate("n2", true)
				began := time.Now()
				got := c.await(c.start("n2", row.request, ""), time.Minute)
				if took := time.Since(began); got != "11" || (took-timeout*85/100).Abs() > timeout/50 {
					t.Errorf("got %s after %v, want 11 after 0.85 of %v", got, took, timeout)
				}
			})
		}
	}
}

// All round trips of a slow follower are long, but its clients wait for ten of the usual latencies.
func TestSlowFollowerAnswersInTime(t *testing.T) {
	t.Parallel()
	const latency, limit, span = 200 * time.Millisecond, 2 * time.Second, 20 * time.Second
	for _, slow := range [][]string{{"n5"}, {"n4", "n5"}} {
		runRow(t, fmt.Sprint(slow), len(slow) > 1, func(t *testing.T) {
			c := startCluster(t, latency, five...)
			time.Sleep(5 * time.Second)
			for _, id := range slow {
				c.Slow(id, 5*latency)
			}
			var clients sync.WaitGroup
			var all tally
			for i := range 2 * len(five) {
				clients.Go(func() { c.client(i, limit, span, &all) })
			}
			clients.Wait()
			if all.late > 0 || all.ok == all.asked {
				t.Errorf("of %d requests, %d were late and %d ok; the slowest took %v",
					all.asked, all.late, all.ok, all.slowest)
			}
		})
	}
}

// A request right behind a peer's message may have been queued throughout the silence before that
// message, so the node answers it that much earlier. A request that arrives alone has not waited.
func TestQueueDelayShortensTheTimeout(t *testing.T) {
	const ms = time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, ElectionTimeout: 100}, 10*ms, three...)
		c.want("write_ok", "n1", "write", `"key":1,"value":1`)
		for _, id := range three {
			c.isolate(id, true)
		}
		time.Sleep(time.Second)
		late := func() { c.send("n2", "n1", delayedReadIndex) }
		timely := func() { c.send("n2", "n1", readIndex) }
		for _, test := range []struct {
			what   string
			before func()
			want   time.Duration
		}{
			{"by itself", func() {}, 850 * ms},
			{"behind the first message after a partition", timely, 850 * ms},
			{"behind a message", late, 520 * ms},
			{"behind a message that came soon after another", func() { late(); time.Sleep(5 * ms); late() }, 515 * ms},
			{"behind another request", func() { c.status("n1") }, 850 * ms},
			{"long after a message", func() { late(); time.Sleep(30 * ms) }, 850 * ms},
			{"behind a message that came soon after a request", func() { c.status("n1"); time.Sleep(ms); late() }, 850 * ms},
		} {
			c.status("n1") // the silence begins
			time.Sleep(400 * ms)
			test.before()
			began := time.Now()
			if got := c.ask("n1", "read", `"key":1`); got != "11" {
				t.Errorf("%s: got %q", test.what, got)
			}
			// The node looks at its deadlines every few milliseconds.
			if took := time.Since(began); took < test.want-ms || took >= test.want+5*ms {
				t.Errorf("%s: answered after %v, want %v", test.what, took, test.want)
			}
		}
	})
}

// With Maelstrom's delivery, exponential delays and changing partitions, every request is answered
// before its client times out. Delays are capped at six times the mean: behind one of ten times the
// mean, the client would time out before the node gets the request.
func TestEveryRequestIsAnsweredInTime(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		mean time.Duration
		slow bool // its share of served requests needs the full span
	}{
		{50 * time.Millisecond, false},
		{100 * time.Millisecond, true},
		{300 * time.Millisecond, true},
	} {
		mean := row.mean
		runRow(t, mean.String(), row.slow, func(t *testing.T) {
			c := newClusterOn(t, testcluster.Config{
				Names: five, Seed: 1, MaxBlock: 6 * mean,
				Queued: network.Delay{Mean: mean, Dist: network.DistExponential},
			})
			c.launch(Options{Seed: 1})
			limit := max(clientTimeout, 10*mean)
			span := time.Duration(max(short.Runs(40), 6)) * limit // as many cuts with any delay
			var clients sync.WaitGroup
			var all tally
			for i := range 2 * len(five) {
				clients.Go(func() { c.client(i, limit, span, &all) })
			}
			for i := range int(span / limit) {
				time.Sleep(limit)
				c.cutAll(func(from, to int) bool { return i%2 == 0 && ((from+i/2)%5 < 2) != ((to+i/2)%5 < 2) })
			}
			clients.Wait()
			t.Logf("delays of %v: %d requests, %d of them ok, the slowest took %v", mean, all.asked, all.ok, all.slowest)
			if all.late > 0 || all.ok < all.asked/3 {
				t.Errorf("delays of %v: %d of %d requests were not answered within %v, and %d were ok", mean, all.late, all.asked, limit, all.ok)
			}
		})
	}
}

// tally counts the outcomes of requests.
type tally struct {
	mu              sync.Mutex
	asked, ok, late int
	slowest         time.Duration
}

// client sends one request after the other to the same node, for a span of time.
func (c *cluster) client(i int, limit, span time.Duration, all *tally) {
	end := time.Now().Add(span)
	for n := 0; time.Now().Before(end); n++ {
		time.Sleep(time.Duration(i+n%7) * 10 * time.Millisecond)
		began := time.Now()
		got := c.ask(c.ids[i%len(c.ids)], []string{"read", "write"}[i/len(c.ids)%2], fmt.Sprintf(`"key":1,"value":%d`, n))
		took := time.Since(began)
		all.mu.Lock()
		all.asked++
		all.slowest = max(all.slowest, took)
		if strings.Contains(got, "ok") {
			all.ok++
		}
		if took > limit {
			all.late++
		}
		all.mu.Unlock()
	}
}

// With Options.Prompt, the node does not assume that a request has waited in a queue.
func TestPromptRequests(t *testing.T) {
	const least, most = time.Second / 20, time.Second * 85 / 100
	for prompt, want := range map[bool]time.Duration{false: least, true: most} {
		got := timeToError(t, Options{Seed: 1, ClientTimeout: 1000, Prompt: prompt}, 2*time.Second)
		if (got - want).Abs() > 5*time.Millisecond {
			t.Errorf("Prompt %v: the reply took %v, want %v", prompt, got, want)
		}
	}
}

// Requests that arrive before any peer's message get the timeout of the slow network all the same.
func TestFirstRequestsOnASlowNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 500*time.Millisecond, three...)
		var writes []pending
		for _, id := range three {
			writes = append(writes, c.start(id, "write", `"key":1,"value":1`))
		}
		for i, write := range writes {
			if got := c.await(write, 5*time.Second); got != "write_ok" {
				t.Errorf("%s: got %s", three[i], got)
			}
		}
	})
}

// The first requests on a slow network are retried. A service must not notice that.
func TestRetriedRequestIsDecodedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		s := queueService()
		s.Decode = func(r service.Request) (queueCommand, error) {
			calls.Add(1)
			return queueCommand{r.Type, r.Field("item")}, nil
		}
		c := newCluster(t, 500*time.Millisecond, three...)
		c.run = runner(s)
		c.launch(Options{Seed: 1})
		for _, request := range []pending{c.start("n1", "push", `"item":1`), c.start("n2", "list", "")} {
			if got := c.await(request, 5*time.Second); !strings.Contains(got, "_ok") {
				t.Errorf("got %s", got)
			}
		}
		if got := calls.Load(); got != 2 {
			t.Errorf("Decode was called %d times for two requests", got)
		}
	})
}

// A write is in the log of an isolated leader when its timeout is extended. The retry is never
// appended, but the first attempt may still be committed.
func TestExtendedWriteKeepsItsUnknownOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, ElectionTimeout: 100}, time.Millisecond, three...)
		leader := c.ready()
		c.isolate(leader, true)
		began := time.Now()
		write := c.start(leader, "write", `"key":1,"value":1`)
		time.Sleep(200 * time.Millisecond)
		withSlowQuorum := strings.Replace(delayedReadIndex, `[1,1,0,0]`, `[1,1,2000000,1]`, 1)
		for range 30 {
			time.Sleep(21 * time.Millisecond)
			c.send(c.others(leader)[0], leader, withSlowQuorum)
		}
		if got := c.await(write, time.Minute); got != "13" || time.Since(began) < time.Second {
			t.Errorf("got %s after %v, want 13 after more than a second", got, time.Since(began))
		}
	})
}

// A spare node has missed the first election, and is sent no Raft message afterward.
func TestNonMemberLearnsTheLatency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, InitialVoters: 3}, 500*time.Millisecond, five...)
		c.isolate("n5", true)
		time.Sleep(10 * time.Second)
		c.isolate("n5", false)
		for range 3 {
			c.ask("n5", "read", `"key":1`)
		}
		c.want("write_ok", "n5", "write", `"key":1,"value":1`)
	})
}
