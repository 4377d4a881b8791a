package server

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/maelstrom/transport"
)

// attachedNodes are the nodes a, b and c, with a network that loses the first message between them.
type attachedNodes struct {
	stdin   map[string]*bounded.Queue
	lost    bool
	replies chan []byte
}

// remotes finds all nodes.
func (c *testCluster) remotes() []*transport.Remote {
	addresses := []string{"n1:80", "http://n2:80/", "n3:80"}
	remotes, err := transport.DialRemotes(c.Context(), addresses, nil, c.dial)
	must(c.T, err)
	c.Cleanup(func() {
		for _, r := range remotes {
			r.Close()
		}
	})
	return remotes
}

// attach starts a node for each node of a cluster.
func (c *testCluster) attach() *attachedNodes { return c.attachTo(c.remotes()) }

func (c *testCluster) attachTo(remotes []*transport.Remote) *attachedNodes {
	nodes := &attachedNodes{stdin: map[string]*bounded.Queue{}, replies: make(chan []byte, 1)}
	for _, name := range []string{"a", "b", "c"} {
		stdin := bounded.NewQueue()
		nodes.stdin[name] = stdin
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_ = transport.Attach(remotes, "")(c.Context(), stdin, lineWriter(nodes.route),
				io.Discard)
		}()
		c.Cleanup(func() {
			stdin.Close()
			<-ended
		})
		nodes.ask(name, `{"type":"init","msg_id":1,"node_id":"`+name+`","node_ids":["a","b","c"]}`)
	}
	return nodes
}

func (n *attachedNodes) route(line []byte) {
	m, _ := jsonl.Parse(line)
	switch stdin := n.stdin[m.Dest]; {
	case stdin == nil:
		n.replies <- append([]byte(nil), m.Body.Text()...)
	case !n.lost:
		n.lost = true
	default:
		stdin.Add(line, mesh.MaxQueue)
	}
}

// ask returns the answer to a request.
func (n *attachedNodes) ask(node, body string) string {
	n.stdin[node].Add(jsonl.AppendMessage(nil, "c1", node, []byte(body)), mesh.MaxQueue)
	return string(<-n.replies)
}

// The toys echo each request, and report the key that it has in the cluster.
func TestAttach(t *testing.T) {
	inCluster(t, 3, nil, func(c *testCluster) {
		stored := func(reply string) string { return string(split([]byte(reply)).Get("stored_as")) }
		first, second := c.attach(), c.attach()
		answer := first.ask("b", `{"type":"write","key":1,"value":2,"msg_id":7}`)
		for _, part := range []string{`"key":1,`, `"value":2`, `"by":"n2"`, `"in_reply_to":7`} {
			if !strings.Contains(answer, part) {
				t.Errorf("answer %s", answer)
			}
		}
		read := `{"type":"read","key":1,"msg_id":7}`
		if other := first.ask("a", read); stored(other) != stored(answer) || len(stored(other)) < 4 {
			t.Errorf("keys of one test: %s, %s", answer, other)
		}
		if other := second.ask("a", read); stored(other) == stored(answer) {
			t.Errorf("keys of two tests: %s, %s", answer, other)
		}
	})
}

// Only a request that was not sent gets a definite error.
func TestAttachUnderFaults(t *testing.T) {
	inCluster(t, 3, func(c *config) { c.onExit = restartProgram }, func(c *testCluster) {
		nodes := c.attach()
		answer := nodes.ask("c", `{"type":"crash","msg_id":1}`)
		if !strings.Contains(answer, `"code":13`) {
			t.Errorf("the node has died of it: %s", answer)
		}
		nodes.ask("a", `{"type":"echo","msg_id":0}`)
		c.network.cut("client", "n1", true)
		first := nodes.ask("a", `{"type":"echo","msg_id":1}`)
		second := nodes.ask("a", `{"type":"echo","msg_id":2}`)
		if !strings.Contains(first, `"code":13`) || !strings.Contains(second, `"code":11`) {
			t.Errorf("on an old connection %s, and without one %s", first, second)
		}
		time.Sleep(time.Second)
	})
}

// FindRemotes reaches distant nodes, even if the DNS lookup is slow.
func TestDistantRemotes(t *testing.T) {
	const trip = 700 * time.Millisecond
	inCluster(t, 1, func(c *config) { c.timeout = 5 * time.Second }, func(c *testCluster) {
		start := time.Now()
		dial := distant(c.dial, trip)
		far := func(ctx context.Context, address string) (net.Conn, error) {
			if time.Since(start) < 5*time.Second {
				time.Sleep(mesh.MaxSilence / 4)
				return nil, sockets.ErrLookupPending
			}
			sockets.Sleep(ctx, trip) // as TLS does
			return dial(ctx, address)
		}
		remotes, err := transport.DialRemotes(c.Context(), []string{"n1:80"}, nil, far)
		must(t, err)
		remotes[0].Close() // so that it needs another connection
		defer remotes[0].Close()
		answer := string(remotes[0].Ask(c.Context(), []byte(`{"type":"echo"}`)))
		if !strings.Contains(answer, "echo_ok") {
			t.Error(answer)
		}
	})
}

func TestAttachedTimeoutHasCode13(t *testing.T) {
	inCluster(t, 3, nil, func(c *testCluster) {
		remotes := c.remotes()
		remotes[0].Status.Timeout = 60_000 // the remote node times out first, with code 0
		got := c.attachTo(remotes).ask("a", `{"type":"silence","msg_id":2}`)
		if !strings.Contains(got, `"code":13,"text":"there is no reply; it may have been done or not"`) {
			t.Errorf("got %s", got)
		}
	})
}
