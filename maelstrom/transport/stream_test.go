package transport

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/scripts/short"
)

// testStream is a client's end, with lines as a person would type them.
type testStream struct {
	*testing.T
	net.Conn
	in *bufio.Reader
}

func (c *testCluster) stream(url string) *testStream {
	c.Helper()
	return c.streamWith(url, "")
}

// streamWith begins a stream with another header.
func (c *testCluster) streamWith(url, header string) *testStream {
	c.Helper()
	conn, err := c.dial(c.Context(), "n1")
	if err != nil {
		c.Fatal(err)
	}
	fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: n1\r\nConnection: Upgrade\r\nUpgrade: maelstrom\r\n%s\r\n", url, header)
	s := &testStream{c.T, conn, bufio.NewReader(conn)}
	if response, err := http.ReadResponse(s.in, nil); err != nil || response.StatusCode != http.StatusSwitchingProtocols {
		c.Fatalf("%v, %v", response, err)
	}
	return s
}

// holdsNothing makes sure that what was asked takes up no room any more.
func (c *testCluster) holdsNothing() {
	c.Helper()
	synctest.Wait()
	if held := c.carriers["n1"].bodies.Load(); held != 0 {
		c.Errorf("%d bytes are still held", held)
	}
}

// wants reads a line, which has all these.
func (s *testStream) wants(parts ...string) {
	s.Helper()
	line, err := s.in.ReadString('\n')
	for _, part := range parts {
		if err != nil || !strings.Contains(line, part) {
			s.Errorf("%q, %v: not %s", line, err, part)
		}
	}
}

// A stream carries any number of requests, and each answer as soon as it is there. What is no
// request is answered, too, and ends nothing.
func TestStream(t *testing.T) {
	inCluster(t, 2, nil, func(c *testCluster) {
		s := c.stream("/stream")
		fmt.Fprint(s, `{"type":"later","via":"n2","msg_id":1}`+"\n\n\r\n"+` {"type":"echo","msg_id":"two"} `+"\r\n")
		s.wants(`"type":"echo_ok"`, `"in_reply_to":"two"`)
		s.wants(`"type":"later_ok"`, `"by":"n2"`, `"in_reply_to":1`)
		fmt.Fprint(s, "\t{\"type\":\"echo\",\r\"x\":[1,\r2]}\n") // which some nodes would read as three lines
		s.wants(`{"x":[1,2],"type":"echo_ok"`)
		for _, line := range []string{`{"type":`, `[]`, `{} {}`, `{"type":"echo"}`} {
			fmt.Fprintln(s, line)
			if line == `{"type":"echo"}` {
				s.wants(`{"type":"echo_ok","by":"n1"}`)
			} else {
				s.wants(`"code":12,"text":"the body is not like`)
			}
		}
		fmt.Fprintln(s, `{"x":"`+strings.Repeat("x", maxBody)+`"}`)
		s.wants(`"code":12,"text":"the body is longer than 1048576 bytes"`)
		bodies := &c.carriers["n1"].bodies
		bodies.Store(maxBodies) // by others
		fmt.Fprintln(s, `{"type":"echo","msg_id":3,"x":"`+strings.Repeat("x", 2*freeBody)+`"}`)
		s.wants(`"code":11,"text":"too many requests are waiting"`)
		bodies.Add(-maxBodies)
		fmt.Fprintln(s, `{"type":"echo","x":"`+strings.Repeat("x", 2*freeBody)+`"}`)
		s.wants("xxx")
		s.Close()
		c.holdsNothing()
	})
}

// A stream that is a file, as curl sends it, ends with that, though the client goes on listening.
func TestFilesAsStreams(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		file := strings.Repeat(`{"type":"echo"}`+"\n", 3)
		s := c.streamWith("/stream", fmt.Sprintf("Content-Length: %d\r\n", len(file)))
		defer s.Close()
		go fmt.Fprint(s, file)
		answers, err := io.ReadAll(s.in)
		if n := strings.Count(string(answers), "echo_ok"); err != nil || n != 3 {
			t.Errorf("%d answers, %v", n, err)
		}
		c.holdsNothing()
	})
}

// A client that names itself can repeat its requests, and each copy is answered.
func TestStreamsWithNames(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		s := c.stream("/stream?client=alice")
		defer s.Close()
		fmt.Fprint(s, strings.Repeat(`{"type":"later","msg_id":7}`+"\n", 2)+`{"type":"echo"}`+"\n")
		s.wants("msg_id is missing")
		began := time.Now()
		s.wants(`"in_reply_to":7`)
		s.wants(`"in_reply_to":7`)
		if took := time.Since(began); took != time.Second {
			t.Errorf("both took %v, and not as long as one", took)
		}
	})
}

// Who asks and does not read the answers is soon not listened to any more, and loses the
// connection: the sooner the fewer it has read so far.
func TestUnreadStreams(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		open := map[int]int{0: firstOpen, 800: firstOpen + 100}
		if short.Step == 1 { // reaching the upper limit takes many thousands of requests
			open[8*maxOpen] = maxOpen
		}
		for read, most := range open {
			s := c.stream("/stream")
			line := []byte(`{"type":"echo","x":"` + strings.Repeat("x", 200) + `"}` + "\n")
			for range read {
				_, _ = s.Write(line)
				s.wants("echo_ok")
				fmt.Fprintln(s, "x")
				s.wants(`"code":12`)
			}
			began, sent := time.Now(), 0
			for {
				if _, err := s.Write(line); err != nil {
					break
				}
				sent++
			}
			if took := time.Since(began); sent < most || sent > most+100 || took != bodyLimit {
				t.Errorf("%d requests were read, and %v later it ended", sent, took)
			}
			c.holdsNothing()
		}
	})
}

// A node never has more requests of all streams than it can answer in time. The others wait, and no
// stream keeps another out. Who has one request at a time, by a stream or without, waits for none.
func TestStreamsTakeTurns(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		other := c.stream("/stream")
		defer other.Close()
		const many = maxAsked/firstOpen + 10
		for range many {
			greedy := c.stream("/stream")
			defer greedy.Close()
			go fmt.Fprint(greedy, strings.Repeat(`{"type":"silence"}`+"\n", maxAsked))
		}
		synctest.Wait()
		began := time.Now()
		fmt.Fprintln(other, `{"type":"echo"}`)
		other.wants("echo_ok")
		if waiting := c.carriers["n1"].clients.countWaiting(); waiting != maxAsked+many {
			t.Errorf("the node has %d requests", waiting)
		}
		c.ask("n1", `{"type":"echo"}`, 200, "echo_ok")
		if took := time.Since(began); took > 0 {
			t.Errorf("who has nothing else open waited for %v", took)
		}
		fmt.Fprint(other, `{"type":"later"}`+"\n"+`{"type":"echo"}`+"\n")
		other.wants("later_ok")
		other.wants("echo_ok")
		if took := time.Since(began); took > c.carriers["n1"].timeout*changePatience {
			t.Errorf("it took %v", took)
		}
	})
}

// Who begins a long line and does not end it takes up room that others need, but not for ever.
func TestHalfLines(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		s, began := c.stream("/stream"), time.Now()
		fmt.Fprint(s, strings.Repeat("x", maxBody/2))
		_, err := s.in.ReadByte()
		if took := time.Since(began); err == nil || took != bodyLimit {
			t.Errorf("%v after %v", err, took)
		}
		c.holdsNothing()
	})
}

// Streams count as connections, of which the ones that nothing happens on make room.
func TestIdleStreams(t *testing.T) {
	const most = 100
	few := func(c *config) { c.connected = most }
	inCluster(t, 1, few, func(c *testCluster) {
		first, busy := c.stream("/stream"), c.stream("/stream")
		for range most {
			defer c.stream("/stream").Close()
			fmt.Fprintln(busy, `{"type":"echo"}`)
			busy.wants("echo_ok")
		}
		if _, err := first.in.ReadByte(); err == nil {
			t.Error("the first one is still open")
		}
		busy.Close()
	})
}

// Who has no more questions still gets the answers, as with printf | nc -N. So does who goes on to
// ask while the node ends, and no error in their place.
func TestLastAnswers(t *testing.T) {
	t.Parallel()
	for _, nodeEnds := range []bool{false, true} {
		c := newCarrier(config{name: "n1", log: slog.New(slog.DiscardHandler), timeout: time.Minute})
		stdin := newQueue()
		c.host.stdin.Store(stdin)
		server := httptest.NewServer(http.HandlerFunc(c.handleStream))
		defer server.Close()
		conn, err := net.Dial("tcp", server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		fmt.Fprint(conn, "GET /stream HTTP/1.1\r\nHost: n1\r\nConnection: Upgrade\r\nUpgrade: maelstrom\r\n\r\n"+`{"type":"echo"}`)
		if nodeEnds {
			fmt.Fprintln(conn)
		} else {
			_ = conn.(*net.TCPConn).CloseWrite()
		}
		line, err := bufio.NewReader(stdin).ReadBytes('\n')
		if nodeEnds {
			c.leave()
			fmt.Fprint(conn, strings.Repeat(" ", 1<<18)) // more than is read at a time
		}
		request, _ := parseMessage(line)
		c.clients.deliver(message{"n1", request.src, set([]byte(`{"type":"echo_ok"}`), "in_reply_to", find(request.body, "msg_id"))})
		answers, why := io.ReadAll(conn)
		if err != nil || why != nil || !strings.HasSuffix(string(answers), "\r\n\r\n"+`{"type":"echo_ok"}`+"\n") {
			t.Errorf("the node ends: %v; %q, %v, %v", nodeEnds, answers, err, why)
		}
	}
}

// At the end of a node what was asked is answered.
func TestStreamsEndWithAnswers(t *testing.T) {
	inCluster(t, 1, func(c *config) { c.timeout = 2 * time.Second }, func(c *testCluster) {
		s := c.stream("/stream")
		fmt.Fprintln(s, `{"type":"later","msg_id":1}`)
		synctest.Wait()
		c.stop()
		s.wants(`"in_reply_to":1`)
		if rest, err := io.ReadAll(s.in); len(rest) > 0 || err != nil {
			t.Errorf("%q, %v", rest, err)
		}
	})
}

// No page in a browser gets in: it cannot ask for this upgrade, whatever its origin.
func TestPagesHaveNoStreams(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		for _, protocol := range []string{"", "websocket"} {
			r, err := http.NewRequest(http.MethodGet, "http://n1/stream", nil)
			if err != nil {
				t.Fatal(err)
			}
			r.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {protocol}}
			response, err := c.client.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			response.Body.Close()
			if response.StatusCode != http.StatusUpgradeRequired {
				t.Errorf("%q: status %d", protocol, response.StatusCode)
			}
		}
	})
}

// Remote.Ask takes any JSON object, from many at a time, and says what may have happened.
func TestAsk(t *testing.T) {
	inCluster(t, 1, func(c *config) { c.restart = true }, func(c *testCluster) {
		remote := c.remotes()[0]
		ask := func(body, want string) {
			t.Helper()
			if answer := string(remote.Ask(c.Context(), []byte(body))); !strings.Contains(answer, want) {
				t.Errorf("%s: %s, not %s", body, answer, want)
			}
		}
		ask("{\n\"type\":\"echo\",\n\"x\":[1,\n2],\"msg_id\":\"mine\"}", `{"x":[1,2],"type":"echo_ok","by":"n1","in_reply_to":"mine"}`)
		ask(`{"type":`, `"code":12`)
		ask(`{"x":"`+strings.Repeat("x", maxBody)+`"}`, `"code":12`)
		answers := make(chan string)
		for i := range 100 {
			go func() { answers <- string(remote.Ask(c.Context(), fmt.Appendf(nil, `{"type":"echo","x":%d}`, i))) }()
		}
		seen := map[string]bool{}
		for range 100 {
			seen[<-answers] = true
		}
		if len(seen) != 100 {
			t.Errorf("%d answers", len(seen))
		}
		go func() { answers <- string(remote.Ask(c.Context(), []byte(`{"type":"silence"}`))) }()
		synctest.Wait()
		remote.Close()
		if answer := <-answers; !strings.Contains(answer, `"code":13`) {
			t.Errorf("the connection has ended, and the answer is %s", answer)
		}
		ask(`{"type":"echo"}`, "echo_ok")
		ctx, cancel := context.WithTimeout(c.Context(), time.Millisecond)
		defer cancel()
		if answer := string(remote.Ask(ctx, []byte(`{"type":"silence"}`))); !strings.Contains(answer, `"code":13`) {
			t.Errorf("the context has ended, and the answer is %s", answer)
		}
	})
}
