package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/mesh"
)

// recorder is an in-process node that logs the calls it gets. It sends each request on to the peer
// "to", and answers with a value of "size" bytes.
type recorder struct {
	cluster backend.Cluster
	log     *logText
}

func (r recorder) Submit(request backend.Request, done func(backend.Reply)) {
	fmt.Fprintf(r.log, "submit %s %d %s\n", request.Client, request.ID, request.Body.Text())
	if to, ok := request.Body.String("to"); ok {
		r.cluster.Send(to, request.Body.Text())
	}
	size, _ := request.Body.Int("size")
	reply := backend.OKValue(request.Body.Type(), "value", `"`+strings.Repeat("x", int(size))+`"`)
	reply.ReadOnly, reply.Deadline = request.Body.Type() == "read", time.Now().Add(time.Second)
	done(reply)
}

func (r recorder) Receive(from string, body jsonl.Object) {
	fmt.Fprintf(r.log, "receive %s %s\n", from, body.Text())
}

func (r recorder) PeerChanged(peer string, event backend.PeerEvent) {
	fmt.Fprintf(r.log, "%s %s\n", event, peer)
}

// Drain takes longer at n2, so that n1 still has a peer.
func (r recorder) Drain() {
	time.Sleep(map[string]time.Duration{"n1": time.Second / 2, "n2": time.Second}[r.cluster.ID])
	fmt.Fprintln(r.log, "drain, can send:", r.cluster.Send("n2", []byte(`{}`)))
}

func (r recorder) Close() error {
	fmt.Fprintln(r.log, "close")
	return nil
}

// inProcess gives each member a recorder. All write to one log.
func inProcess(log *logText) func(*config) {
	return func(c *config) {
		c.program, c.node = "", nil
		c.bootstrap, c.identity = true, &mesh.Identity{ID: "id-of-" + c.name, Peers: map[string]string{}}
		c.own = &Own{Start: func(cluster backend.Cluster) (backend.Backend, error) {
			fmt.Fprintln(log, "start", cluster.ID, cluster.Nodes, cluster.Voters)
			return recorder{cluster, log}, nil
		}}
	}
}

// An in-process node gets requests, messages, events and probes as calls, with the bodies as they
// were written. It still has its links while it drains.
func TestInProcessNode(t *testing.T) {
	log := &logText{}
	inCluster(t, 2, inProcess(log), func(c *testCluster) {
		const body = `{"msg_id":7, "type":"x","to":"n2","a":"<1.0>"}`
		c.ask("n1/?client=alice", body, 200, `{"type":"x_ok","value":"","in_reply_to":7}`)
		if status, page := c.get("n1/readyz"); status != http.StatusOK {
			t.Errorf("readyz: %d %s", status, page)
		}
		if _, page := c.get("n1/status"); !strings.Contains(page, `"own":{"type":"status_ok"`) {
			t.Errorf("status: %s", page)
		}
		c.stop()
		time.Sleep(2 * time.Second)
		rest := log.String()
		for _, want := range []string{
			"start n1 [n1 n2] 2\n", "linked n2\n", "submit alice 7 " + body + "\n",
			`{"type":"barrier"}`, "drain, can send: true\n", "close\n",
		} {
			var found bool
			if _, rest, found = strings.Cut(rest, want); !found {
				t.Fatalf("no %q at its place in:\n%s", want, log)
			}
		}
		if !strings.Contains(log.String(), "receive n1 "+body+"\n") {
			t.Errorf("n2 has not received the message:\n%s", log)
		}
	})
}

// A client can pipeline reads of more bytes than its share of the memory, if it reads the replies.
func TestLargeRepliesWaitForTheReader(t *testing.T) {
	inCluster(t, 1, inProcess(&logText{}), func(c *testCluster) {
		c.holdMemory(bounded.MaxBuffered - 8<<20)
		s := c.stream("/stream")
		defer s.Close()
		fmt.Fprint(s, strings.Repeat(`{"type":"read","size":600000}`+"\n", bounded.InitialWindow))
		time.Sleep(time.Second / 2)
		for range bounded.InitialWindow {
			s.wants(`"read_ok"`)
		}
	})
}

// A reply for which there is no memory becomes a definite error only if nothing has changed.
func TestUndeliveredReplyOnStream(t *testing.T) {
	inCluster(t, 1, inProcess(&logText{}), func(c *testCluster) {
		release := c.holdMemory(bounded.MaxBuffered)
		s := c.stream("/stream")
		defer s.Close()
		for typ, code := range map[string]string{"read": `"code":11`, "pop": `"code":13`} {
			fmt.Fprintln(s, `{"type":"`+typ+`","size":100000,"msg_id":1}`)
			s.wants(code, `"in_reply_to":1`)
		}
		release()
		c.holdsNothing()
	})
}

// The error of a program keeps its code and all of its fields.
func TestProgramErrorIsPassedOn(t *testing.T) {
	const reply = `{"code":1000,"type":"error","retry":{"after":1.0}}`
	node := func(ctx context.Context, in io.Reader, out, _ io.Writer) error {
		context.AfterFunc(ctx, func() { in.(io.Closer).Close() })
		for m := range messages(in) {
			body := split([]byte(reply))
			if m.Body.Type() == "init" {
				body = echo(m.Dest, m.Body)
			}
			send(out, m.Dest, m.Src, body.With("in_reply_to", m.Body.Get("msg_id")))
		}
		return nil
	}
	program := func(c *config) { c.node = node }
	inCluster(t, 1, program, func(c *testCluster) { c.ask("n1", `{"type":"read"}`, 500, reply) })
}

// A program that always asks for a local cluster does not start copies of itself without end.
func TestLocalClusterDoesNotRecurse(t *testing.T) {
	t.Setenv(childVariable, "1")
	o := Options{Local: 1, Port: 4000, DataDir: t.TempDir()}
	if err := Serve(t.Context(), o, Own{}, io.Discard); !errors.Is(err, errIgnoredArguments) {
		t.Errorf("got %v", err)
	}
}

// unclosable is a node whose log cannot be closed.
type unclosable struct{ recorder }

func (unclosable) Close() error { return io.ErrShortWrite }

func TestFailedCloseFailsServe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newLoneMember(func(c *config) {
			c.own = &Own{Start: func(cluster backend.Cluster) (backend.Backend, error) {
				return unclosable{recorder{cluster, &logText{}}}, nil
			}}
		})
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		err := m.serve(ctx, newFakeNetwork().listen("n1"), stop)
		if !errors.Is(err, io.ErrShortWrite) {
			t.Errorf("got %v", err)
		}
	})
}

// A node serves nothing from the moment of a conflict, although it has yet to be stopped.
func TestConflictEndsService(t *testing.T) {
	m := newLoneMember(func(c *config) { c.own = &Own{Start: failToStart} })
	var node backend.Backend = recorder{log: &logText{}}
	m.running.Store(&node)
	if m.backend() == nil {
		t.Fatal("the node is down without a conflict")
	}
	_ = m.mesh.Stop(mesh.Conflict{Reason: "superseded"})
	if m.backend() != nil {
		t.Error("requests and backups still reach the node")
	}
	if got := (&raftProcess{member: m}).readiness(); !strings.Contains(got, "superseded") {
		t.Errorf("readyz: %s", got)
	}
}

func TestServeRefusesAnOwnWithoutANode(t *testing.T) {
	o := Options{ID: "n1", Peers: []string{"n1=127.0.0.1:1"}, DataDir: t.TempDir()}
	err := Serve(t.Context(), o, Own{}, io.Discard)
	if !strings.Contains(fmt.Sprint(err), "RunServer") {
		t.Errorf("got %v", err)
	}
}
