package server

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/naming"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
)

// post is the beginning of a request to a node.
const post = "POST / HTTP/1.1\r\nHost: n1\r\n"

// A malformed request is rejected with the reason.
func TestBadRequests(t *testing.T) {
	inCluster(t, 2, nil, func(c *testCluster) {
		for _, body := range []string{"", "null", "[]", "7", `{"type":`, "{} {}", strings.Repeat("[", 1_000_000)} {
			c.ask("n1", body, 400, `"code":12,"text":"the body is not a JSON object like {\"type\"`)
		}
		c.ask("n1", "{\"type\":\"echo\",\"x\":\"\xff\"}", 400, `"code":12,"text":"the body is not valid UTF-8"`)
		c.ask("n1", `{"x":"`+strings.Repeat("x", backend.MaxRequest)+`"}`, 413, `"code":12,"text":"the body is longer than 1048576 bytes"`)
	})
}

// endless is a body that has no end.
type endless struct{ read atomic.Int64 }

func (e *endless) Read(p []byte) (int, error) {
	e.read.Add(int64(len(p)))
	return len(p), nil
}

// The node reads no more of a huge body than the limit, and nothing if its length is announced.
func TestHugeBodies(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		for _, length := range []int64{1 << 30, -1} {
			body := &endless{}
			announce := func(r *http.Request) { r.ContentLength = length }
			status, _ := c.do(http.MethodPost, "n1", body, announce)
			if status != 413 || body.read.Load() > 2*backend.MaxRequest {
				t.Errorf("length %d: status %d after %d bytes", length, status, body.read.Load())
			}
		}
		c.holdsNothing()
		release := c.holdMemory(bounded.MaxBuffered) // which keeps out only large requests
		large := `{"type":"echo","x":"` + strings.Repeat("x", bounded.Small) + `"}`
		c.ask("n1", large, 503, `"code":11,"text":"too many requests are waiting"`)
		c.ask("n1", `{"type":"echo"}`, 200, "")
		release()
		c.ask("n1", large, 200, "")
	})
}

// When memory is short, requests that have stalled lose theirs.
func TestStalledRequests(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		c.holdMemory(bounded.MaxBuffered - 3*backend.MaxRequest) // others, so that few are enough
		for _, size := range []int{backend.MaxRequest * 3 / 4, backend.MaxRequest * 3 / 8} {
			begun := strings.Repeat("x", size)
			fmt.Fprint(c.stream("/stream"), begun)
			fmt.Fprint(c.connect(), post+"Content-Length: 1000000\r\n\r\n", begun)
		}
		time.Sleep(3 * time.Second)
		c.ask("n1", `{"type":"echo","x":"`+strings.Repeat("x", backend.MaxRequest/2)+`"}`, 200, "echo_ok")
	})
}

// When memory is short, replies that are not read lose theirs.
func TestUnreadRepliesFreeMemory(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		c.holdMemory(bounded.MaxBuffered - 4*backend.MaxRequest) // others, so that few are enough
		large := `{"type":"echo","x":"` + strings.Repeat("x", backend.MaxRequest*3/4) + `"}`
		for c.members["n1"].endpoint.Budget.Buffered() < bounded.MaxBuffered-2*backend.MaxRequest {
			fmt.Fprintln(c.stream("/stream"), large)
			fmt.Fprintf(c.connect(), post+"Content-Length: %d\r\n\r\n%s", len(large), large)
			synctest.Wait()
		}
		time.Sleep(4 * time.Second)
		c.ask("n1", large, 200, "echo_ok")
	})
}

// A client that sends and reads slowly but steadily is served even when memory is short.
func TestSteadyClients(t *testing.T) {
	inCluster(t, 1, withLongTimeout, func(c *testCluster) {
		c.holdMemory(bounded.MaxBuffered * 3 / 4) // by others
		c.network.slow.Store(true)
		large := `,"x":"` + strings.Repeat("x", backend.MaxRequest/4) + `"}`
		c.ask("n1", `{"type":"echo"`+large, 200, "echo_ok")
		s := c.stream("/stream")
		defer s.Close()
		go fmt.Fprintln(s, `{"type":"echo"`+large+"\n"+`{"type":"later"`+large)
		s.wants("echo_ok") // while the second one comes
		s.wants("later_ok")
	})
}

// Requests do not pile up in front of a busy program, which would answer them long after their
// clients have timed out. A large one is accepted if nothing else waits.
func TestBusyProgram(t *testing.T) {
	busy := func(c *config) { c.node = deaf }
	inCluster(t, 1, busy, func(c *testCluster) {
		for _, size := range []int{2 * maxUnread, 10} {
			answer := make(chan backend.Reply, 1)
			body := []byte(`{"type":"echo","x":"` + strings.Repeat("x", size) + `"}`)
			go func() { answer <- c.members["n1"].endpoint.Call(c.Context(), body) }()
			synctest.Wait()
			if isRefused := len(answer) > 0; isRefused != (size == 10) {
				t.Errorf("%d bytes are refused: %v", size, isRefused)
			}
		}
	})
}

// A node has few large requests at a time. Other large ones wait, and small ones do not.
func TestLargeRequestsAreLimited(t *testing.T) {
	slowNode := func(c *config) { c.useStub(echoing(c.name, "silence")) }
	inCluster(t, 1, slowNode, func(c *testCluster) {
		padded := func(kind string, size int) string {
			return `{"type":"` + kind + `","x":"` + strings.Repeat("x", size-50) + `"}`
		}
		large := padded("silence", httpapi.WorkLimit/2) // so that there are two of them
		start := time.Now()
		var answers sync.WaitGroup
		for range 2 {
			answers.Go(func() { c.ask("n1", large, 504, `"code":0`) })
		}
		synctest.Wait()
		for range 20 {
			answers.Go(func() { c.ask("n1", large, 503, `"code":11,"text":"too many requests are waiting"`) })
		}
		s := c.stream("/stream")
		defer s.Close()
		fmt.Fprintln(s, `{"msg_id":1,`+large[1:])
		synctest.Wait()
		if waiting := c.members["n1"].endpoint.InFlight(); waiting != 2 {
			t.Errorf("the node has %d requests", waiting)
		}
		c.ask("n1", padded("echo", bounded.Small), 200, `"by":"n1"`)
		greedy := c.stream("/stream")
		defer greedy.Close()
		go fmt.Fprint(greedy, strings.Repeat(padded("silence", bounded.Small)+"\n", maxTiny))
		synctest.Wait()
		most := 3 + httpapi.WorkLimit/(bounded.Small-100)
		if waiting := c.members["n1"].endpoint.InFlight(); waiting > most {
			t.Errorf("the node has %d small requests", waiting)
		}
		c.ask("n1", `{"type":"echo"}`, 200, `"by":"n1"`)
		c.wantElapsed(start, 0)
		s.wants(`"code":11`, `"in_reply_to":1`)
		c.wantElapsed(start, c.members["n1"].timeout/2)
		answers.Wait()
		c.ask("n1", strings.Replace(large, "silence", "echo", 1), 200, `"by":"n1"`)
	})
}

// A write does not wait for a read or a membership change, which may be slow whatever their size.
func TestWritesDoNotWaitForReads(t *testing.T) {
	node := func(c *config) { c.useStub(echoing(c.name, "read", "add_voter")) }
	inCluster(t, 1, node, func(c *testCluster) {
		padding := func(n int) string { return `","x":"` + strings.Repeat("x", n) + `"}` }
		var answers sync.WaitGroup
		for _, kind := range []string{"read", "add_voter"} {
			padded := ` {"type":"write","type":"` + kind + padding(httpapi.WorkLimit/3)
			answers.Go(func() { c.ask("n1", padded, 504, `"code":0`) })
		}
		synctest.Wait()
		start := time.Now()
		c.ask("n1", `{"type":"write`+padding(httpapi.WorkLimit), 200, "write_ok")
		c.wantElapsed(start, 0)
		answers.Wait()
	})
}

// However many clients there are, the node has a limited number of requests. The others wait. A
// request is dropped if its client disconnects meanwhile, and rejected if it waits for too long.
func TestManyRequests(t *testing.T) {
	slowNode := func(c *config) { c.useStub(echoing(c.name, "silence")) }
	inCluster(t, 1, slowNode, func(c *testCluster) {
		node := c.members["n1"]
		admitOther := func() bounded.Charge {
			charge, _ := node.endpoint.Budget.NewClient().Admit(c.Context(), 0, 0)
			return charge
		}
		var other bounded.Charge
		for range maxTiny - 1 {
			other = admitOther()
		}
		var last sync.WaitGroup
		last.Go(func() { c.ask("n1", `{"type":"silence"}`, 504, `"code":0`) })
		synctest.Wait()
		conn := c.connect()
		fmt.Fprint(conn, post+"Content-Length: 18\r\n\r\n"+`{"type":"silence"}`)
		synctest.Wait()
		conn.Close()
		synctest.Wait()
		other.Cancel()
		synctest.Wait()
		if waiting := node.endpoint.InFlight(); waiting != 1 {
			t.Errorf("the node has %d requests", waiting)
		}
		admitOther()
		start := time.Now()
		c.ask("n1", `{"type":"echo"}`, 503, `"code":11,"text":"too many requests are waiting"`)
		c.wantElapsed(start, node.timeout)
		last.Wait()
		c.ask("n1", `{"type":"echo"}`, 200, "echo_ok")
	})
}

// Neither a thousand idle connections nor unfinished requests lock out clients or peers.
func TestIdleConnections(t *testing.T) {
	const most = 100
	few := func(c *config) { c.maxConnections = most }
	inCluster(t, 2, few, func(c *testCluster) {
		dial := c.network.dialFrom("outsider")
		var conns []net.Conn
		for i := range 1000 {
			conn, err := dial(c.Context(), "n1")
			must(t, err)
			if i%10 == 0 {
				fmt.Fprint(conn, "GET /link HTTP/1.1\r\nUpgrade: mael")
			}
			conns = append(conns, conn)
		}
		full := time.Now()
		for i := 0; i < len(conns)-most; i += 10 { // they have been closed
			if _, err := io.Copy(io.Discard, conns[i]); err != nil || time.Since(full) > 0 {
				t.Fatalf("connection %d was closed after %v, %v", i, time.Since(full), err)
			}
		}
		c.network.cutFor("n1", "n2", time.Second)
		time.Sleep(time.Second)
		c.ask("n1", `{"type":"echo","via":"n2"}`, 200, `"by":"n2"`)
	})
}

// During a flood of connections, clients that wait for a reply get it. However many wait, a new
// client has time to send its request.
func TestBusyConnections(t *testing.T) {
	const most = 40
	few := func(c *config) {
		withLongTimeout(c)
		c.maxConnections = most
	}
	inCluster(t, 1, few, func(c *testCluster) {
		s := c.stream("/stream")
		defer s.Close()
		flood := func(request string) {
			for range 3 * most {
				fmt.Fprint(c.connect(), request)
				synctest.Wait()
			}
		}
		fmt.Fprintln(s, `{"type":"echo"}`+"\n"+`{"type":"later"}`)
		s.wants("echo_ok")
		var answers sync.WaitGroup
		answers.Go(func() { c.ask("n1", `{"type":"later"}`, 200, "later_ok") })
		synctest.Wait()
		flood("")
		flood(post + "Content-Length: 15\r\n\r\n{")
		s.wants("later_ok")
		answers.Wait()
		synctest.Wait()
		flood("") // the stream is idle now, and loses its place
		if _, err := s.in.ReadByte(); err == nil {
			t.Error("a stream without requests still counts as busy")
		}
		flood(post + "Content-Length: 18\r\n\r\n" + `{"type":"silence"}`)
		s = c.stream("/stream")
		fmt.Fprintln(s, `{"type":"echo"}`)
		s.wants("echo_ok")
	})
}

// More clients than the connection limit lose no request, not even one that is sent while others
// take their places.
func TestManyClients(t *testing.T) {
	const most = 24
	few := func(c *config) { c.maxConnections = most }
	inCluster(t, 1, few, func(c *testCluster) {
		conns := make([]net.Conn, 5*most)
		for range 3 {
			for i, conn := range conns {
				if conn == nil {
					conn = c.connect()
				}
				fmt.Fprint(conn, post+"Content-Length: 15\r\n\r\n"+`{"type":"echo"}`)
				answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
				if err != nil || answer.StatusCode != http.StatusOK {
					t.Fatalf("client %d: %v, %v", i, answer, err)
				}
				if conns[i] = conn; answer.Close {
					conns[i] = nil
				}
				synctest.Wait() // until the node has ended it, too
			}
		}
		hasGone := func(c net.Conn) bool { return c == nil }
		if kept := len(slices.DeleteFunc(conns, hasGone)); kept != most*5/6 {
			t.Errorf("%d have kept their connections", kept)
		}
	})
}

// A client that is slow, or has vanished, loses its connection after a while.
func TestSlowClients(t *testing.T) {
	const post = post + "Content-Length: "
	for name, test := range map[string]struct {
		request string
		limit   time.Duration
		tls     bool
	}{
		"handshake": {"\x16\x03\x01\x02\x00", httpapi.HeaderTimeout, true},
		"header":    {"POST / HTTP/1.1\r\nHost:", httpapi.HeaderTimeout, false},
		"body":      {post + "100\r\n\r\n{", httpapi.BodyTimeout, false},
		"idle":      {post + "15\r\n\r\n" + `{"type":"echo"}`, httpapi.IdleTimeout, false},
	} {
		t.Run(name, func(t *testing.T) {
			secure := func(c *config) {
				if test.tls {
					c.credentials = &sockets.Credentials{} // the handshake never gets far enough to use them
				}
			}
			inCluster(t, 1, secure, func(c *testCluster) {
				conn := c.connect()
				start := time.Now()
				fmt.Fprint(conn, test.request)
				_, _ = io.Copy(io.Discard, conn) // until the other end closes it
				if took := time.Since(start).Truncate(time.Second); took != test.limit {
					t.Errorf("it was closed after %v, not %v", took, test.limit)
				}
			})
		})
	}
}

// However many scrapers there are, the metrics are gathered ten times a second. None gets values
// from before its request.
func TestManyScrapers(t *testing.T) {
	var gathered atomic.Int64
	count := func(c *config) {
		c.registry = prometheus.NewRegistry()
		gauge := prometheus.GaugeOpts{Name: "gathered"}
		c.registry.MustRegister(prometheus.NewGaugeFunc(gauge, func() float64 {
			return float64(gathered.Add(1))
		}))
	}
	inCluster(t, 1, count, func(c *testCluster) {
		// The first gathering waits for nothing. The virtual clock cannot tell whether a request of
		// the same instant came before or after it, so the scrapers start later.
		c.get("n1/metrics")
		gathered.Store(0)

		const times = 10
		var scrapers sync.WaitGroup
		for range 50 {
			scrapers.Go(func() {
				for range times {
					time.Sleep(time.Millisecond)
					before := gathered.Load()
					status, page := c.get("n1/metrics")
					old := fmt.Sprintf("\ngathered %d\n", before)
					if status != http.StatusOK || strings.Contains(page, old) {
						t.Errorf("status %d, and numbers from before: %.100s", status, page)
					}
				}
			})
		}
		scrapers.Wait()
		if n := gathered.Load(); n != times {
			t.Errorf("they were gathered %d times, not %d", n, times)
		}
	})
}

// The size of a header is limited.
func TestLongHeaders(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		c.ask("n1/?"+strings.Repeat("x", httpapi.MaxHeader/2), `{"type":"echo"}`, 200, "")
		c.ask("n1/?"+strings.Repeat("x", 3*httpapi.MaxHeader), `{"type":"echo"}`, 431, "")
	})
}

// A named client numbers its requests, and cannot use the name of a node or a service.
func TestClientsWithNames(t *testing.T) {
	inCluster(t, 2, nil, func(c *testCluster) {
		c.ask("n1/?client=alice", `{"msg_id":8,"type":"echo","msg_id":7}`, 200, `{"type":"echo_ok","by":"n1","in_reply_to":7}`)
		c.ask("n1/?client="+initClient, `{"msg_id":7,"type":"echo"}`, 200, `{"type":"echo_ok","by":"n1","in_reply_to":7}`)
		for url, body := range map[string]string{
			"n1/?client=alice":      `{"type":"echo"}`,
			"n1/?client=bob":        `{"type":"echo","msg_id":"7"}`,
			"n1/?client=n2":         `{"type":"echo","msg_id":7}`,
			"n1/?client=lin-kv":     `{"type":"echo","msg_id":7}`,
			"n1/?client=%22":        `{"type":"echo","msg_id":7}`,
			"n1/?client=" + maxLong: `{"type":"echo","msg_id":7}`,
		} {
			c.ask(url, body, 400, `"code":12`)
		}
	})
}

// The reply to one copy of a request says nothing about another: a second node may execute what the
// first has not. At one node, a retry waits for the original.
func TestCopiesOfRequests(t *testing.T) {
	inCluster(t, 2, withLongTimeout, func(c *testCluster) {
		const later = `{"type":"later","msg_id":1}`
		giveUp := func(node string) {
			ctx, cancel := context.WithTimeout(c.Context(), time.Second/2)
			defer cancel()
			r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+node+"/?client=alice", strings.NewReader(later))
			if response, err := c.client.Do(r); err == nil {
				response.Body.Close()
				t.Error("it was answered before its time")
			}
		}
		giveUp("n1")
		c.ask("n2/?client=alice", later, 200, `"by":"n2"`)
		giveUp("n1")
		c.ask("n1/?client=alice", `{"type":"echo","msg_id":1}`, 504, "it may have been done or not")
		start := time.Now()
		c.ask("n1/?client=alice", later, 200, `"by":"n1"`)
		c.wantElapsed(start, time.Second/2)
		// So an answer from a node that was not asked does not count either.
		c.ask("n1/?client=alice", `{"type":"echo","via":"n2","msg_id":2}`, 504, `"code":0`)
	})
}

var maxLong = strings.Repeat("x", naming.MaxLength+1)

// A foreign web page cannot write, even if its host name resolves to this machine.
func TestOtherOrigins(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		for _, test := range []struct {
			host, origin string
			status       int
		}{
			{"127.0.0.11:4000", "http://evil.example", 403},
			{"evil.example:4000", "http://evil.example:4000", 403},
			{"evil.example:4000", "", 200}, // no browser
			{"127.0.0.11:4000", "http://127.0.0.11:4000", 200},
			{"[::1]:4000", "http://[::1]:4000", 200},
			{"localhost", "http://localhost", 200},
			{"n1", "http://n1", 200},
		} {
			echo := strings.NewReader(`{"type":"echo"}`)
			status, _ := c.do(http.MethodPost, "n1", echo, func(r *http.Request) {
				r.Host = test.host
				if test.origin != "" {
					r.Header.Set("Origin", test.origin)
				}
			})
			if status != test.status {
				t.Errorf("%+v: status %d", test, status)
			}
		}
	})
}

func TestFaults(t *testing.T) {
	inCluster(t, 2, withLongTimeout, func(c *testCluster) {
		const viaN1 = `{"type":"echo","via":"n1"}`
		c.ask("n1/faults", `{"cut":["n2"]}`, 200, `{"cut":["n2"]}`)
		c.ask("n1", viaN2, 504, `"code":0`)
		c.ask("n2", viaN1, 504, `"code":0`)
		c.ask("n1/faults", `{"from":{"n2":{"loss":1}}}`, 200, "")
		c.ask("n1", viaN2, 504, `"code":0`) // because the reply comes from n2
		c.ask("n1/faults", `{"to":{"n2":{"delay_ms":2000}}}`, 200, "")
		start := time.Now()
		c.ask("n1", viaN2, 200, `"by":"n2"`)
		c.wantElapsed(start, 2*time.Second)
		c.ask("n1/faults", `{"to":{"n2":{"delay_ms":60000}}}`, 200, "")
		c.ask("n1", viaN2, 504, `"code":0`)
		c.ask("n1/faults", `{}`, 200, "{}") // and what comes next does not wait for what was late
		start = time.Now()
		c.ask("n1", viaN2, 200, `"by":"n2"`)
		c.wantElapsed(start, 0)
		for _, bad := range []string{
			`{"cut":["n1"]}`, `{"to":{"n3":{}}}`, `{"to":{"n2":{"loss":2}}}`, `{"from":{"n2":{"delay_ms":-1}}}`, `{"for_ms":-1}`, `{"kill":["n2"]}`, "",
		} {
			c.ask("n1/faults", bad, 400, `"code":12`)
		}
	})
}

// Faults with for_ms expire, unless others have replaced them.
func TestFaultsEnd(t *testing.T) {
	inCluster(t, 2, nil, func(c *testCluster) {
		present := func(after time.Duration, want string) {
			t.Helper()
			time.Sleep(after)
			_, text := c.get("n1/faults")
			sends, _ := c.up("n1", "n2")
			if got := strings.TrimSpace(text); got != want || sends != (want == "{}") {
				t.Errorf("%s, and n1 sends: %v; not %s", got, sends, want)
			}
		}
		const cut, cutFor = `{"cut":["n2"]}`, `{"cut":["n2"],"for_ms":1000}`
		c.ask("n1/faults", cutFor, 200, cutFor)
		present(900*time.Millisecond, cutFor)
		c.ask("n1/faults", cutFor, 200, "") // once more
		present(900*time.Millisecond, cutFor)
		present(200*time.Millisecond, "{}")
		c.ask("n1/faults", cutFor, 200, "")
		c.ask("n1/faults", cut, 200, "") // for good
		present(5*time.Second, cut)
	})
}

func TestNoFaultsWithoutTheFlag(t *testing.T) {
	inCluster(t, 1, func(c *config) { c.allowFaults = false }, func(c *testCluster) {
		c.ask("n1/faults", `{}`, 403, "--faults")
	})
}

func TestFaultsAreOneObject(t *testing.T) {
	inCluster(t, 2, nil, func(c *testCluster) {
		c.ask("n1/faults", "{}\n", 200, "{}")
		c.ask("n1/faults", "", 400, "the body is empty")
		c.ask("n1/faults", `{} {"cut":["n2"]}`, 400, "more than one JSON value")
		c.ask("n1/faults", "{}"+strings.Repeat(" ", maxFaultsBody), 400, "longer than")
	})
}

func TestEmptyStreamEnds(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		for empty, want := range map[string]string{
			"Content-Length: 0\r\nConnection: close": "HTTP/1.1 204",
			"Transfer-Encoding: chunked\r\n\r\n0":    "HTTP/1.1 101",
		} {
			conn := c.connect()
			timeout := time.AfterFunc(time.Second, func() { conn.Close() })
			fmt.Fprint(conn, "GET /stream HTTP/1.1\r\nHost: n1\r\nConnection: Upgrade\r\n"+
				"Upgrade: maelstrom\r\n"+empty+"\r\n\r\n")
			text, _ := io.ReadAll(conn)
			if ended := timeout.Stop(); !ended || !strings.HasPrefix(string(text), want) {
				c.Errorf("%q: got %q, ended: %v", empty, text, ended)
			}
		}
	})
}

func TestRefusedNameGetsItsRule(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		for name, rule := range map[string]string{
			"-a": "begin with", ".a": "begin with", "a%2Fb": "only the characters",
			maxLong: "at most 128", "n1": "of a node", "lin-kv": "of a service",
		} {
			c.ask("n1/?client="+name, `{"type":"echo","msg_id":1}`, 400, rule)
		}
	})
}
