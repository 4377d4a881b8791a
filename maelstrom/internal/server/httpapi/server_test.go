package httpapi

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
)

// newTestServer returns a Server that is not listening yet.
func newTestServer(t *testing.T) (*Server, *manualNode) {
	e, node := newTestEndpoint(time.Minute)
	s := NewServer(t.Context(), Config{
		Endpoint: e, MaxConnections: backend.MaxConnections,
		Refusals: sockets.NewRefusalLog(slog.New(slog.DiscardHandler)),
	})
	t.Cleanup(s.Close)
	return s, node
}

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func dial(t *testing.T, l net.Listener) *net.TCPConn {
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn.(*net.TCPConn)
}

// However many requests are ready, other goroutines, such as Raft's, run between them.
func TestOthersRunBetweenRequests(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	s, _ := newTestServer(t)
	const many = 1000
	for what, do := range map[string]func(){
		"requests": func() {
			for range many {
				s.http.Handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil))
			}
		},
		"lines of a stream": func() {
			(&stream{ctx: t.Context()}).read(strings.NewReader(strings.Repeat("\n", many)))
		},
		"connections": func() {
			for range many {
				s.connections.setState(&net.TCPConn{}, http.StateClosed)
			}
		},
	} {
		runs, ended := 0, make(chan struct{})
		var done atomic.Bool
		go func() {
			defer close(ended)
			for ; !done.Load(); runs++ {
				runtime.Gosched()
			}
		}()
		do()
		done.Store(true)
		<-ended
		if runs < many/yieldEvery/2 {
			t.Errorf("another goroutine ran %d times during %d %s", runs, many, what)
		}
	}
}

// A request is not executed if its client has disconnected before it was admitted.
func TestRequestsOfDisconnectedClients(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	l := listen(t)
	const many = 100
	for range many { // before the server accepts them
		conn := dial(t, l)
		fmt.Fprint(conn, "POST / HTTP/1.1\r\nHost: n1\r\nContent-Length: 15\r\n\r\n"+`{"type":"echo"}`)
		conn.Close()
	}
	s, node := newTestServer(t)
	var served sync.WaitGroup
	served.Add(many)
	s.http.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateClosed {
			served.Done()
		}
	}
	go func() { _ = s.Serve(l) }()
	served.Wait()
	if n := len(node.calls); n > many/10 {
		t.Errorf("the node got %d requests of clients that had disconnected", n)
	}
}

// A client that shuts down its end, as nc -N does, still gets its replies. So does one that goes on
// writing while the server shuts down.
func TestStreamDeliversLastReplies(t *testing.T) {
	for _, serverStops := range []bool{false, true} {
		l := listen(t)
		s, node := newTestServer(t)
		go func() { _ = s.Serve(l) }()
		conn := dial(t, l)
		fmt.Fprint(conn, "GET /stream HTTP/1.1\r\nHost: n1\r\nConnection: Upgrade\r\n"+
			"Upgrade: maelstrom\r\n\r\n"+`{"type":"echo"}`)
		if serverStops {
			fmt.Fprintln(conn)
		} else {
			_ = conn.CloseWrite()
		}
		call := <-node.calls
		if serverStops {
			go s.Shutdown(t.Context())
			<-s.stopping.Done()
			fmt.Fprint(conn, strings.Repeat(" ", 1<<18)) // more than one read takes
		}
		call.done(backend.OK("echo", nil))
		text, err := io.ReadAll(conn)
		if err != nil || !strings.HasSuffix(string(text), "\r\n\r\n"+`{"type":"echo_ok"}`+"\n") {
			t.Errorf("the server stops: %v; got %q, %v", serverStops, text, err)
		}
	}
}

func TestStreamShutDownBeforeUpgrade(t *testing.T) {
	l := listen(t)
	s, _ := newTestServer(t)
	s.Routes.HandleFunc("GET /late", func(w http.ResponseWriter, r *http.Request) {
		<-r.Context().Done() // the server has seen the end of the input
		s.serveStream(w, r)
	})
	conn := dial(t, l)
	fmt.Fprint(conn, "GET /late HTTP/1.1\r\nHost: n1\r\nUpgrade: maelstrom\r\n\r\nmalformed\n")
	_ = conn.CloseWrite()
	go func() { _ = s.Serve(l) }()
	if text, err := io.ReadAll(conn); !strings.Contains(string(text), `"code":12`) {
		t.Errorf("got %q, %v", text, err)
	}
}

func TestSameOriginGetUnderForeignName(t *testing.T) {
	isNodeHost := func(host string) bool { return host == "peer.test" }
	handler := refuseForeignPages(isNodeHost, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	const browser = "Mozilla/5.0 (X11; Linux x86_64)"
	for _, test := range []struct {
		method, url, header, value string
		status                     int
	}{
		{"GET", "other.test/status", "User-Agent", browser, 403},
		{"GET", "other.test/status", "Accept-Language", "", 403},
		{"GET", "other.test/metrics", "Sec-Fetch-Site", "same-origin", 403},
		{"HEAD", "other.test/faults", "Referer", "http://other.test/", 403},
		{"GET", "peer.test:4000/status", "User-Agent", browser, 200},
		{"GET", "localhost/status", "User-Agent", browser, 200},
		{"GET", "127.0.0.11:4000/status", "User-Agent", browser, 200},
		{"GET", "other.test/status", "User-Agent", "curl/8.0", 200},
		{"GET", "other.test/metrics", "User-Agent", "Prometheus/3.0", 200},
		{"GET", "other.test/livez", "User-Agent", browser, 200},
		{"GET", "other.test/readyz", "Accept-Language", "en", 200},
		{"POST", "other.test/", "Accept-Language", "*", 200}, // fetch in Node.js
	} {
		r := httptest.NewRequest(test.method, "http://"+test.url, nil)
		r.Header.Set(test.header, test.value)
		w := httptest.NewRecorder()
		if handler.ServeHTTP(w, r); w.Code != test.status {
			t.Errorf("%+v: got status %d", test, w.Code)
		}
	}
}

// stuck is a TLS connection whose Close blocks.
type stuck struct{ net.Conn }

func (s stuck) NetConn() net.Conn { return s.Conn }

func (stuck) Close() error {
	time.Sleep(time.Second)
	return nil
}

// The limit holds even while a connection is being closed: each is a file, and a node that runs out
// of files cannot serve.
func TestTooManyConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newConnections(2, nil)
		began := time.Now()
		var ends []net.Conn
		for range 3 {
			end, conn := net.Pipe()
			ends = append(ends, end)
			c.setState(stuck{conn}, http.StateNew)
		}
		if _, err := ends[0].Read(make([]byte, 1)); !errors.Is(err, io.EOF) || time.Since(began) > 0 {
			t.Errorf("the first one: %v, after %v", err, time.Since(began))
		}
	})
}

// Clients get the files that the node does not need itself.
func TestFewFiles(t *testing.T) {
	for _, c := range []struct{ files, nodes, want int }{
		{
			1 << 20, 3, backend.MaxConnections,
		}, {1024, 3, 936}, {256, 3, 168}, {256, 20, 32}, {103, 3, 0}, {256, 23, 0}, {0, 1, 0},
	} {
		if got, err := ConnectionLimit(c.files, c.nodes); got != c.want || (got == 0) != (err != nil) {
			t.Errorf("%d files, %d nodes: %d connections, not %d; %v", c.files, c.nodes, got, c.want, err)
		}
	}
}
