package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
)

// testCluster is a set of members in one process, in virtual time.
type testCluster struct {
	*testing.T
	network *fakeNetwork
	members map[string]*member
	client  *http.Client
	dial    sockets.Dialer     // of the client
	stop    context.CancelFunc // tells all members to end
	stops   []func()           // each ends one member, and waits for it
}

// inCluster runs a test with the nodes n1 and so on, once their links are up. The function change
// may edit the configuration of each. The address "side" is the --metrics-addr of n1.
func inCluster(t *testing.T, nodes int, change func(*config), test func(c *testCluster)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Second) // for connections that have just been closed
		c := &testCluster{T: t, network: newFakeNetwork(), members: map[string]*member{}}
		c.dial = func(ctx context.Context, address string) (net.Conn, error) {
			return c.network.dialFrom("client")(ctx, strings.TrimSuffix(address, ":80"))
		}
		transport := &http.Transport{DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return c.dial(ctx, address)
		}}
		defer transport.CloseIdleConnections()
		c.client = &http.Client{Transport: transport}
		var names []string
		peers := map[string]string{}
		// All nodes listen before any starts, so no dial depends on the order of goroutines.
		listeners := map[string]*fakeListener{}
		for i := range nodes {
			name := fmt.Sprintf("n%d", i+1)
			names = append(names, name)
			peers[name] = name // the address is the name
			listeners[name] = c.network.listen(name)
		}
		ctx, stop := context.WithCancel(t.Context())
		c.stop = stop
		defer c.stopAll()
		for _, name := range names {
			cfg := c.network.configOf(name, name)
			cfg.nodes, cfg.addresses, cfg.allowFaults = names, peers, true
			cfg.program, cfg.node = "toy", toy
			if name == "n1" {
				cfg.metricsListener = c.network.listen("side")
			}
			if change != nil {
				change(&cfg)
			}
			member := newMember(cfg)
			c.members[name] = member
			c.stops = append(c.stops, start(ctx, func(ctx context.Context) {
				if err := member.serve(ctx, listeners[name], func() {}); err != nil {
					t.Errorf("%s has ended: %v", name, err)
				}
			}))
		}
		time.Sleep(time.Second)
		test(c)
	})
}

func (c *testCluster) stopAll() {
	c.stop()
	for _, stop := range c.stops {
		stop()
	}
}

// configOf returns the configuration of a member that has no peers and no node yet.
func (n *fakeNetwork) configOf(name, address string) config {
	return config{
		cluster: "test", linkName: "test", name: name, nodes: []string{name},
		addresses: map[string]string{name: address}, timeout: time.Second,
		dial: n.dialFrom(address), log: slog.New(slog.DiscardHandler),
	}
}

// newLoneMember returns n1 on a network of its own.
func newLoneMember(change func(*config)) *member {
	cfg := newFakeNetwork().configOf("n1", "n1")
	change(&cfg)
	return newMember(cfg)
}

// connect opens a client's connection to n1.
func (c *testCluster) connect() net.Conn {
	c.Helper()
	conn, err := c.dial(c.Context(), "n1")
	must(c.T, err)
	return conn
}

// do sends a request, which change may edit first, and returns the status and text of the reply.
func (c *testCluster) do(
	method, url string, body io.Reader, change func(*http.Request),
) (status int, text string) {
	c.Helper()
	request, err := http.NewRequest(method, "http://"+url, body)
	must(c.T, err)
	if change != nil {
		change(request)
	}
	response, err := c.client.Do(request)
	if err != nil {
		c.Error(err) // not Fatal, because other goroutines send requests too
		return 0, ""
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusSwitchingProtocols { // whose body has no end
		return response.StatusCode, ""
	}
	page, err := io.ReadAll(response.Body)
	if err != nil {
		c.Error(err)
	}
	return response.StatusCode, string(page)
}

func (c *testCluster) get(url string) (status int, text string) {
	c.Helper()
	return c.do(http.MethodGet, url, nil, nil)
}

// ask posts a request, and checks the status and a part of the reply.
func (c *testCluster) ask(url, body string, status int, answer string) {
	c.Helper()
	got, text := c.do(http.MethodPost, url, strings.NewReader(body), nil)
	if got != status || !strings.Contains(text, answer) {
		c.Errorf("%s: %.200s\ngot  %d %.300s\nwant %d %.300s", url, body, got, text, status, answer)
	}
}

// wantElapsed checks how much virtual time has passed.
func (c *testCluster) wantElapsed(since time.Time, want time.Duration) {
	c.Helper()
	if took := time.Since(since); took != want {
		c.Errorf("it took %v, want %v", took, want)
	}
}

// up reports whether a node has a connection to a peer, and one from it.
func (c *testCluster) up(from, to string) (sends, receives bool) {
	s := c.members[from].mesh.Status()[to]
	return s.Sends, s.Receives
}

func TestCluster(t *testing.T) {
	inCluster(t, 3, nil, func(c *testCluster) {
		for _, n := range []string{"n1", "n2", "n3"} {
			// The request arrives unchanged, except for white space.
			c.ask(n, "{\"z\":\"<ü>\",\n \"a\":1.0,\"type\":\"echo\"}", 200, `{"z":"<ü>","a":1.0,"type":"echo_ok","by":"`+n+`"}`)
			// The node that answers a client need not be the one that was asked.
			c.ask(n, `{"type":"echo","via":"n3"}`, 200, `{"type":"echo_ok","by":"n3"}`)
			c.ask(n, `{"type":"read","via":"seq-kv"}`, 501, `{"type":"error","code":10,"text":"there is no seq-kv in this cluster"}`)
			c.ask(n, `{"type":"echo","in_reply_to":7}`, 200, `{"type":"echo_ok","by":"`+n+`"}`)
			c.ask(n, `{"msg_id":"mine","type":"echo"}`, 200, `{"type":"echo_ok","by":"`+n+`","in_reply_to":"mine"}`)
		}
	})
}

// silent is a node that reads nothing and writes nothing.
func silent(ctx context.Context, _ io.Reader, _, _ io.Writer) error {
	<-ctx.Done()
	return nil
}

// withLongTimeout lets clients wait for a toy that is slow.
func withLongTimeout(c *config) { c.timeout = 5 * time.Second }

// toy is a node that answers each request with the request itself, and "later" after a second. With
// "via" it forwards the request, and passes on a reply that comes back to it.
func toy(ctx context.Context, in io.Reader, out, _ io.Writer) error {
	context.AfterFunc(ctx, func() { in.(io.Closer).Close() })
	name, client := "", ""
	for m := range messages(in) {
		typ := m.Body.Type()
		via, _ := m.Body.String("via")
		if typ == "init" {
			name, _ = m.Body.String("node_id")
		}
		switch {
		case typ == "crash":
			return errors.New("crashed")
		case typ == "silence":
		case m.Body.Get("in_reply_to") != nil:
			send(out, name, client, m.Body.Text())
		case via != "":
			client = m.Src
			send(out, m.Src, via, m.Body.With("via", nil))
		default:
			if typ == "later" {
				time.Sleep(time.Second)
			}
			send(out, name, m.Src, echo(name, m.Body).With("in_reply_to", m.Body.Get("msg_id")))
		}
	}
	return errors.New("closed")
}

// echo returns the reply of a toy, which has the fields of the request.
func echo(name string, request jsonl.Object) jsonl.Object {
	body := set(request, "msg_id", nil)
	body = set(body, "type", quote(request.Type()+"_ok"))
	body = set(body, "by", quote(name))
	if request.Type() == backend.TypeStatus {
		body = set(body, "has_leader", []byte("true"))
	}
	if key := body.Get("key"); key != nil {
		body = set(body, "stored_as", quote(string(key)))
	}
	return body
}

// messages iterates over the valid messages in a stream.
func messages(in io.Reader) iter.Seq[jsonl.Message] {
	return func(yield func(jsonl.Message) bool) {
		lines := jsonl.NewReader(in, backend.MaxLine)
		for line, err := lines.Next(); err == nil; line, err = lines.Next() {
			if m, err := jsonl.Parse(line); err == nil && !yield(m) {
				return
			}
		}
	}
}

func send(out io.Writer, src, dest string, body []byte) {
	fmt.Fprintf(out, "%s\n", jsonl.AppendMessage(nil, src, dest, body))
}

func set(body jsonl.Object, name string, value []byte) jsonl.Object {
	return split(body.With(name, value))
}

func quote(s string) []byte { return jsonl.AppendString(nil, s) }

// lineWriter takes whole lines.
type lineWriter func(line []byte)

func (f lineWriter) Write(p []byte) (int, error) {
	f(bytes.TrimSuffix(p, []byte("\n")))
	return len(p), nil
}

// holdMemory charges the budget of n1 for other clients, until release is called.
func (c *testCluster) holdMemory(size int) (release func()) {
	others := c.members["n1"].endpoint.Budget.NewClient()
	others.ForceHold(bounded.Small + size)
	return others.FreeAll
}

// maxTiny is how many tiny requests fit into a lane of the budget.
const maxTiny = httpapi.WorkLimit / bounded.MinCharge
