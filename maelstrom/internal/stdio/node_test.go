package stdio

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
)

// fakeNode is a backend.Backend that records its input, and replies when the test tells it to.
type fakeNode struct {
	backend.Backend
	cluster  backend.Cluster
	pending  []func(backend.Reply)
	received []string
	viaRun   []bool // for each message, whether the official client dispatched it
}

func (n *fakeNode) Submit(r backend.Request, done func(backend.Reply)) {
	n.pending = append(n.pending, done)
	n.Receive(r.Client, r.Body)
}

func (n *fakeNode) Receive(src string, body jsonl.Object) {
	if body.IsTrue("panic") {
		panic("a bug")
	}
	n.received = append(n.received, string(body.Text()))
	n.viaRun = append(n.viaRun, src == markedClient)
}

func (n *fakeNode) Close() error { return nil }

// A marker between the gate and Run renames unmarkedClient. So a message from markedClient is one
// that the official client has read, decoded and dispatched.
const unmarkedClient, markedClient = "c-before", "c-viaRun"

type marker struct{ gate io.Reader }

func (m marker) Read(p []byte) (int, error) {
	n, err := m.gate.Read(p)
	copy(p, bytes.Replace(p[:n], []byte(unmarkedClient), []byte(markedClient), 1))
	return n, err
}

// harness runs a fakeNode as n1 of three nodes, inside a synctest bubble.
type harness struct {
	*fakeNode
	t       *testing.T
	server  *server
	stdin   *io.PipeWriter
	drops   *drops.Counter
	blocked chan struct{} // if not nil, a write to stdout waits until it is closed
	stdout  bytes.Buffer
}

const initBody = `{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}`

func withNode(t *testing.T, test func(t *testing.T, h *harness)) {
	synctest.Test(t, func(t *testing.T) {
		log := slog.New(slog.DiscardHandler)
		in, stdin := io.Pipe()
		h := &harness{fakeNode: &fakeNode{}, t: t, stdin: stdin, drops: drops.New(log)}
		ended := make(chan error)
		h.server = newServer(in, h, Config{
			Start: func(c backend.Cluster) (backend.Backend, error) {
				if h.cluster = c; c.Send("n2", []byte(`{}`)) {
					t.Error("a message was sent before init_ok")
				}
				return h.fakeNode, nil
			},
			RequestTypes: []string{"read", backend.TypeStatus}, PeerTypes: []string{"vote"},
			Drops: h.drops, Log: log,
		})
		h.server.client.Stdin = marker{h.server.client.Stdin}
		go func() { ended <- h.server.run(context.Background()) }()
		h.send("c0", initBody)
		h.wantOutput(`"init_ok"`)
		test(t, h)
		if h.blocked != nil {
			close(h.blocked)
		}
		_ = stdin.Close()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

func (h *harness) Write(p []byte) (int, error) {
	if h.blocked != nil {
		<-h.blocked
	}
	return h.stdout.Write(p)
}

// send returns when the node has read a message and is idle.
func (h *harness) send(src, body string) {
	_, _ = fmt.Fprintf(h.stdin, `{"src":%q,"dest":"n1","body":%s}`+"\n", src, body)
	synctest.Wait()
}

// wantOutput checks that the node has written one line for each part since the last call.
func (h *harness) wantOutput(parts ...string) {
	h.t.Helper()
	synctest.Wait()
	if lines := slices.Collect(strings.Lines(h.stdout.String())); !slices.EqualFunc(lines, parts,
		strings.Contains) {
		h.t.Errorf("got %.300q, want %q", lines, parts)
	}
	h.stdout.Reset()
}

func TestOnlyUnreadableLinesBypassRun(t *testing.T) {
	padded := func(lineLength int) string {
		const frame = `{"src":"` + unmarkedClient +
			`","dest":"n1","body":{"type":"read","msg_id":1,"x":""}}`
		return `,"x":"` + strings.Repeat("x", lineLength-len(frame)) + `"`
	}
	withNode(t, func(t *testing.T, h *harness) {
		for members, want := range map[string]bool{
			``:                                 true,
			`,"in_reply_to":null,"text":"x"`:   true,
			`,"value":{"TYPE":1,"code":1e400}`: true,
			padded(bufio.MaxScanTokenSize - 2): true,
			padded(bufio.MaxScanTokenSize):     false,
			`,"text":1`:                        false,
			`,"code":"x"`:                      false,
			`,"TYPE":"other"`:                  false,
			`,"IN_REPLY_TO":7`:                 false,
		} {
			h.received, h.viaRun = nil, nil
			body := `{"type":"read","msg_id":1` + members + `}`
			h.send(unmarkedClient, body)
			if !slices.Equal(h.received, []string{body}) || h.viaRun[0] != want {
				t.Errorf("%.60s: received %.60q, through Run: %v", body, h.received, h.viaRun)
			}
		}
	})
}

func TestHandlersRunInOrderAndSurvivePanics(t *testing.T) {
	withNode(t, func(t *testing.T, h *harness) {
		var want []string
		var input bytes.Buffer
		for i := range 300 {
			members := []string{``, `,"text":1`, `,"panic":true`}[i%3] // the second bypasses Run
			body := fmt.Sprintf(`{"type":"vote","n":%d%s}`, i, members)
			fmt.Fprintf(&input, `{"src":"n2","dest":"n1","body":%s}`+"\n", body)
			if i%3 != 2 {
				want = append(want, body)
			}
		}
		_, _ = input.WriteTo(h.stdin)
		synctest.Wait()
		if !slices.Equal(h.received, want) {
			t.Errorf("received %q", h.received)
		}
	})
}

// The pipe has no buffer, so the test would deadlock or let time pass if the reader waited.
func TestExcessInputIsRefusedWithoutWaiting(t *testing.T) {
	const read = `{"type":"read","msg_id":5}`
	withNode(t, func(t *testing.T, h *harness) {
		began := time.Now()
		large := `{"type":"read","msg_id":5,"x":"` + strings.Repeat("x", 100<<10) + `"}`
		for range requestBudget / (requestOverhead + len(read)) {
			h.send("c1", read)
		}
		h.wantOutput()
		h.send("c1", read)
		h.send("c1", large)
		h.wantOutput(`"code":11`, `"code":11`)

		h.received = nil
		h.send("c1", `{"type":"status","msg_id":6}`)
		h.send("n2", `{"type":"vote"}`)
		h.pending[0](backend.OK("read", nil))
		h.send("c1", read)
		h.wantOutput(`"read_ok"`)
		if len(h.received) != 3 {
			t.Errorf("under overload, the node received only %q", h.received)
		}

		h.send("c1", `{"type":"read","msg_id":5,}`)
		h.send(strings.Repeat("c", backend.MaxName+1), read)
		h.wantOutput(`"code":12`, `"code":12`)
		if got := h.drops.Rejected(); got[11] != 2 || got[12] != 2 || time.Since(began) > 0 {
			t.Errorf("counted %v after %v", got, time.Since(began))
		}
	})
}

func TestCongestedOutputDoesNotBlockTheReader(t *testing.T) {
	withNode(t, func(t *testing.T, h *harness) {
		time.Sleep(StartupSilence)
		began := time.Now()
		h.send("c1", `{"type":"read","msg_id":1}`)
		h.blocked = make(chan struct{})
		h.server.output.queue.Add(make([]byte, congested-1), maxQueued)
		for i := range 2 {
			if sent := h.cluster.Send("n2", []byte(`{}`)); sent != (i == 0) {
				t.Errorf("message %d, sent: %v", i, sent)
			}
		}
		h.send("c1", `{"type":"read","msg_id":2}`)
		h.send("c1", `{"type":"read","msg_id":3,}`)
		h.send("n2", `{"type":"vote"}`)
		h.pending[0](backend.OK("read", nil)) // an accepted request still gets its reply
		dropped := h.drops.Dropped()[drops.OutputFull]
		if dropped != 3 || len(h.received) != 2 || time.Since(began) > 0 {
			t.Errorf("dropped %d and received %q after %v", dropped, h.received, time.Since(began))
		}
	})
}

func TestStartupSilence(t *testing.T) {
	withNode(t, func(t *testing.T, h *harness) {
		h.send("n3", `{"type":"vote"}`)
		time.Sleep(StartupSilence - 1)
		for _, silenceOver := range []bool{false, true} {
			for to, want := range map[string]bool{
				"n2": silenceOver, "n3": true, "n1": false, "n4": false, "c0": false, "": false,
			} {
				if got := h.cluster.Send(to, []byte(`{}`)); got != want {
					t.Errorf("silence over: %v, sent to %q: %v", silenceOver, to, got)
				}
			}
			time.Sleep(time.Nanosecond)
		}
		h.wantOutput(`"dest":"n`, `"dest":"n`, `"dest":"n`)
	})
}

func TestPeerMessagesKeepTheirBytes(t *testing.T) {
	withNode(t, func(t *testing.T, h *harness) {
		time.Sleep(StartupSilence)
		for _, text := range []string{"x", "<", ">", "&", "\u2028", "\u2029", `\u003c`} {
			body := `{"type":"vote","n":1152921504606846977.0,"x":"` + text + `"}`
			h.cluster.Send("n2", []byte(body))
			synctest.Wait()
			m, err := jsonl.Parse(h.stdout.Bytes())
			h.received = nil
			h.send("n2", string(m.Body.Text()))
			if err != nil || !slices.Equal(h.received, []string{body}) {
				t.Errorf("sent %q, received %q, %v", body, h.received, err)
			}
			h.stdout.Reset()
		}
	})
}

func TestRepliesKeepNumbersExact(t *testing.T) {
	const big = "1152921504606846977"
	withNode(t, func(_ *testing.T, h *harness) {
		for i, c := range []struct {
			id    string
			reply backend.Reply
			want  string
		}{
			{big, backend.OK("read", nil), `"in_reply_to":` + big},
			{"0", backend.Error(20, "x"), `"in_reply_to":0`},
			{"1", backend.OKValue("read", "value", big), `"value":` + big},
			{"2", backend.OKValue("read", "value", "not JSON"), `"code":13`},
			// A large reply without a deadline.
			{"3", backend.OKValue("read", "value", quote(2*bounded.Small)), `xxx"`},
		} {
			h.send("c1", `{"type":"read","msg_id":`+c.id+`}`)
			h.pending[i](c.reply)
			h.wantOutput(c.want)
		}
	})
}

func quote(length int) string { return `"` + strings.Repeat("x", length) + `"` }

// The error in place of a large reply is definite only if the request has changed nothing.
func TestLateLargeReplyBecomesAnError(t *testing.T) {
	for readOnly, want := range map[bool]string{true: `"code":11`, false: `"code":13`} {
		withNode(t, func(_ *testing.T, h *harness) {
			h.blocked = make(chan struct{})
			reply := backend.OKValue("read", "value", quote(2*bounded.Small))
			reply.ReadOnly, reply.Deadline = readOnly, time.Now().Add(time.Second)
			for i := range 2 {
				h.send("c1", `{"type":"read","msg_id":1}`)
				h.pending[i](reply)
			}
			time.Sleep(2 * time.Second)
			h.blocked <- struct{}{}
			h.blocked <- struct{}{}
			h.wantOutput(`"read_ok"`, want)
		})
	}
}

func TestOutputDropsInvalidLinesWhole(t *testing.T) {
	withNode(t, func(t *testing.T, h *harness) {
		time.Sleep(StartupSilence)
		for _, body := range []string{`{"n":1}`, "{\"x\":\"\xff\"}", `{"x"`, `{}{}`, `{"n":2}`} {
			h.cluster.Send("n2", []byte(body))
		}
		h.wantOutput(`{"src":"n1","dest":"n2","body":{"n":1}}`, `{"src":"n1","dest":"n2","body":{"n":2}}`)
		if got := h.drops.Dropped()[drops.BadOutput]; got != 3 {
			t.Errorf("%d lines were counted", got)
		}
	})
}

func TestOutputCoalescesLines(t *testing.T) {
	withNode(t, func(_ *testing.T, h *harness) {
		time.Sleep(StartupSilence)
		h.blocked = make(chan struct{})
		for range 3 {
			h.cluster.Send("n2", []byte(`{}`))
			synctest.Wait()
		}
		h.blocked <- struct{}{}
		h.wantOutput("n2")
		h.blocked <- struct{}{}
		h.wantOutput("n2", "n2")
	})
}

// Lines that arrive together are handled in order, whichever way they take, and do not wait for the
// rest of a line that is incomplete.
func TestLinesThatArriveTogether(t *testing.T) {
	withNode(t, func(t *testing.T, h *harness) {
		bodies := []string{
			`{"type":"read","msg_id":1}`, `{"type":"read","msg_id":2,"text":1}`,
			`{"type":"read","msg_id":3}`, `{"type":"other","msg_id":4}`, `{"type":"read","msg_id":5}`,
		}
		var text string
		for _, body := range bodies {
			text += `{"src":"c1","dest":"n1","body":` + body + "}\n"
		}
		cut := len(text) - 5
		for i, part := range []string{text[:cut], text[cut:]} {
			_, _ = io.WriteString(h.stdin, part)
			synctest.Wait()
			if want := bodies[:len(bodies)-1+i]; !slices.Equal(h.received, want) {
				t.Errorf("received %q, want %q", h.received, want)
			}
		}
	})
}
