package server

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/testkit/short"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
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
	conn := c.connect()
	fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: n1\r\nConnection: Upgrade\r\nUpgrade: maelstrom\r\n%s\r\n", url, header)
	s := &testStream{c.T, conn, bufio.NewReader(conn)}
	if response, err := http.ReadResponse(s.in, nil); err != nil || response.StatusCode != http.StatusSwitchingProtocols {
		c.Fatalf("%v, %v", response, err)
	}
	return s
}

// holdsNothing checks that no request or reply holds memory any more.
func (c *testCluster) holdsNothing() {
	c.Helper()
	synctest.Wait()
	if held := c.members["n1"].endpoint.Budget.Buffered(); held != 0 {
		c.Errorf("%d bytes are still held", held)
	}
}

// wants reads a line, which must contain all parts.
func (s *testStream) wants(parts ...string) {
	s.Helper()
	line, err := s.in.ReadString('\n')
	for _, part := range parts {
		if err != nil || !strings.Contains(line, part) {
			s.Errorf("%q, %v: not %s", line, err, part)
		}
	}
}

// A stream carries any number of requests, and each reply as soon as it is ready. A malformed line
// gets an error, and does not end the stream.
func TestStream(t *testing.T) {
	inCluster(t, 2, withLongTimeout, func(c *testCluster) {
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
				s.wants(`"code":12,"text":"the body is not a JSON object like`)
			}
		}
		fmt.Fprintln(s, `{"x":"`+strings.Repeat("x", backend.MaxRequest)+`"}`)
		s.wants(`"code":12,"text":"the body is longer than 1048576 bytes"`)
		release := c.holdMemory(bounded.MaxBuffered)
		fmt.Fprintln(s, `{"type":"echo","msg_id":3,"x":"`+strings.Repeat("x", 2*bounded.Small)+`"}`)
		s.wants(`"code":11,"text":"too many requests are waiting"`)
		release()
		fmt.Fprintln(s, `{"type":"echo","x":"`+strings.Repeat("x", 2*bounded.Small)+`"}`)
		s.wants("xxx")
		s.Close()
		c.holdsNothing()
	})
}

// A stream with a Content-Length, as curl sends a file, ends with its last reply.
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

// A named client can retry its requests, and each retry is answered.
func TestStreamsWithNames(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		s := c.stream("/stream?client=alice")
		defer s.Close()
		fmt.Fprint(s, strings.Repeat(`{"type":"later","msg_id":7}`+"\n", 2)+`{"type":"echo"}`+"\n")
		s.wants("msg_id is missing")
		start := time.Now()
		s.wants(`"in_reply_to":7`)
		s.wants(`"in_reply_to":7`)
		c.wantElapsed(start, time.Second)
	})
}

// The node soon stops reading from a client that does not read its replies, and later closes the
// connection. The window depends on how many requests the client has completed.
func TestUnreadStreams(t *testing.T) {
	for _, row := range []struct {
		read, most int
		slow       bool
	}{
		{0, bounded.InitialWindow, false},
		{800, bounded.InitialWindow + 100, false},
		{8 * bounded.MaxWindow, bounded.MaxWindow, true},
	} {
		t.Run(fmt.Sprint(row.read, " replies read"), func(t *testing.T) {
			if row.slow {
				short.Skip(t, "reaching the upper limit takes many thousands of requests")
			}
			inCluster(t, 1, nil, func(c *testCluster) { checkUnreadStream(c, row.read, row.most) })
		})
	}
}

// checkUnreadStream completes some requests, stops reading, and expects a window of about most.
func checkUnreadStream(c *testCluster, read, most int) {
	s := c.stream("/stream")
	line := []byte(`{"type":"echo","x":"` + strings.Repeat("x", 200) + `"}` + "\n")
	for range read {
		_, _ = s.Write(line)
		s.wants("echo_ok")
		fmt.Fprintln(s, "x")
		s.wants(`"code":12`)
	}
	start, sent := time.Now(), 0
	for {
		if _, err := s.Write(line); err != nil {
			break
		}
		sent++
	}
	if took := time.Since(start); sent < most || sent > most+100 || took != httpapi.BodyTimeout {
		c.Errorf("%d requests were read, and %v later it ended", sent, took)
	}
	c.holdsNothing()
}

// The requests of all streams together are limited. The others wait, and no stream starves another.
// A client with one request at a time does not wait for those that pipeline.
func TestStreamsShareTheBudget(t *testing.T) {
	inCluster(t, 1, withLongTimeout, func(c *testCluster) {
		other := c.stream("/stream")
		defer other.Close()
		const many = maxTiny/bounded.InitialWindow + 10
		for range many {
			greedy := c.stream("/stream")
			defer greedy.Close()
			go fmt.Fprint(greedy, strings.Repeat(`{"type":"silence"}`+"\n", maxTiny))
		}
		synctest.Wait()
		start := time.Now()
		fmt.Fprintln(other, `{"type":"echo"}`)
		other.wants("echo_ok")
		if waiting := c.members["n1"].endpoint.InFlight(); waiting != maxTiny+many {
			t.Errorf("the node has %d requests", waiting)
		}
		c.ask("n1", `{"type":"echo"}`, 200, "echo_ok")
		c.wantElapsed(start, 0)
		fmt.Fprint(other, `{"type":"later"}`+"\n"+`{"type":"echo"}`+"\n")
		other.wants("later_ok")
		other.wants("echo_ok")
		if took := time.Since(start); took > c.members["n1"].timeout {
			t.Errorf("it took %v", took)
		}
	})
}

// A long line that is never finished does not hold its memory forever.
func TestUnfinishedLine(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		s, start := c.stream("/stream"), time.Now()
		fmt.Fprint(s, strings.Repeat("x", backend.MaxRequest/2))
		_, err := s.in.ReadByte()
		if took := time.Since(start); err == nil || took != httpapi.BodyTimeout {
			t.Errorf("%v after %v", err, took)
		}
		c.holdsNothing()
	})
}

// Streams count as connections, and idle ones are closed first.
func TestIdleStreams(t *testing.T) {
	const most = 100
	few := func(c *config) { c.maxConnections = most }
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

// A shutdown answers the pending requests of a stream before it closes that.
func TestShutdownAnswersStreams(t *testing.T) {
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

// A web page cannot open a stream: it cannot request this upgrade, whatever its origin.
func TestPagesHaveNoStreams(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		for _, protocol := range []string{"", "websocket"} {
			status, _ := c.do(http.MethodGet, "n1/stream", nil, func(r *http.Request) {
				r.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {protocol}}
			})
			if status != http.StatusUpgradeRequired {
				t.Errorf("%q: status %d", protocol, status)
			}
		}
	})
}

// Remote.Ask takes any JSON object, from many goroutines, and says when the outcome is unknown.
func TestAsk(t *testing.T) {
	inCluster(t, 1, func(c *config) { c.onExit = restartProgram }, func(c *testCluster) {
		remote := c.remotes()[0]
		ask := func(body, want string) {
			t.Helper()
			if answer := string(remote.Ask(c.Context(), []byte(body))); !strings.Contains(answer, want) {
				t.Errorf("%s: %s, not %s", body, answer, want)
			}
		}
		ask("{\n\"type\":\"echo\",\n\"x\":[1,\n2],\"msg_id\":\"mine\"}", `{"x":[1,2],"type":"echo_ok","by":"n1","in_reply_to":"mine"}`)
		ask(`{"type":`, `"code":12`)
		ask(`{"x":"`+strings.Repeat("x", backend.MaxRequest)+`"}`, `"code":12`)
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
