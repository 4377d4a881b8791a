package transport

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// withServices gives a program services that are one toy at each node.
func withServices(c *config) {
	own := *c
	own.node = nil
	own.own = &Own{Node: func(int) Node { return toy }}
	c.program, c.services = "toy", newServices(own)
}

func TestServices(t *testing.T) {
	inCluster(t, 3, withServices, func(c *testCluster) {
		// What one service has under a key is not what another one has.
		c.ask("n1", `{"type":"read","key":"x","via":"seq-kv"}`, 200, `"by":"n1","stored_as":"[\"seq-kv\",\"x\"]"`)
		c.ask("n2", `{"type":"read","key":"x","via":"lin-kv"}`, 200, `"by":"n2","stored_as":"[\"lin-kv\",\"x\"]"`)
		c.ask("n3", `{"type":"read","key":{"a":1},"via":"lww-kv"}`, 200, `"stored_as":"[\"lww-kv\",{\"a\":1}]"`)
		c.ask("n1", `{"type":"ts","via":"lin-tso"}`, 200, `{"type":"ts_ok","ts":0`)
		c.ask("n1", `{"type":"ts","via":"lin-tso"}`, 200, `{"type":"ts_ok","ts":1`)
		// A program must not do what operators do.
		c.ask("n1", `{"type":"remove","node":"n2","via":"lin-kv"}`, 501, `lin-kv does not know the type \"remove\"`)
		c.ask("n1", `{"type":"read","key":"x","via":"lin-tso"}`, 501, `"code":10`)
		c.ask("n1", `{"type":"read","key":"x","via":"lin-mutex"}`, 501, `there is no lin-mutex`)
		c.ask("n1/services", `{"type":"remove","node":"n2"}`, 200, `"type":"remove_ok"`)
	})
}

// beginning returns services whose node takes some time to begin, and a queue for their answers.
func beginning(t *testing.T, late time.Duration) (*services, *queue) {
	ctx, stop := context.WithCancel(t.Context())
	s := newServices(config{
		name: "n1", names: []string{"n1"}, timeout: time.Second, log: slog.New(slog.DiscardHandler),
		own: &Own{Node: func(int) Node {
			return func(ctx context.Context, in io.Reader, out, logs io.Writer) error {
				sleep(ctx, late)
				return toy(ctx, in, out, logs)
			}
		}},
	})
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s.run(ctx)
	}()
	t.Cleanup(func() {
		stop()
		<-ended
	})
	return s, newQueue()
}

// A program may ask before there are services: those of a new cluster begin when all nodes are
// there. Who asks earlier waits for that, but not so long that its own clients give up.
func TestServicesBeginLate(t *testing.T) {
	t.Parallel()
	for late, want := range map[time.Duration]string{
		time.Second / 4: `{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","by":"n1","in_reply_to":7}}`,
		2 * time.Second: `{"src":"lin-kv","dest":"n1","body":{"type":"error","code":11,"text":"not done: the node is down or overloaded","in_reply_to":7}}`,
	} {
		synctest.Test(t, func(t *testing.T) {
			s, answers := beginning(t, late)
			began := time.Now()
			s.take(t.Context(), message{"n1", "lin-kv", []byte(`{"type":"read","msg_id":7}`)}, answers)
			if got := readLine(answers); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
			if took := time.Since(began); took > 500*time.Millisecond {
				t.Errorf("the answer took %v", took)
			}
		})
	}
}

func readLine(q *queue) string {
	line := make([]byte, 1000)
	n, _ := q.Read(line)
	return strings.TrimSuffix(string(line[:n]), "\n")
}

// However many requests a program sends, and however long ones, no more wait than there is room
// for.
func TestServicesHaveLimits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, answers := beginning(t, 2*time.Second)
		const each = maxBodies / maxAsked
		const others = maxBodies - 10*each
		s.bodies.Store(others)
		for i := range 6 { // each of which counts as two
			if answers.text.Len() > 0 {
				t.Errorf("request %d was refused: %s", i, readLine(answers))
			}
			s.take(t.Context(), message{"n1", "lin-kv", make([]byte, each)}, answers)
		}
		if got := readLine(answers); !strings.Contains(got, `"code":11,"text":"too many requests are waiting"`) {
			t.Errorf("the last one got %s", got)
		}
		time.Sleep(3 * time.Second)
		if left := s.bodies.Load(); left != others {
			t.Errorf("%d bytes are left when nobody asks any more", left-others)
		}
	})
}

func TestServiceTimeoutHasCode13(t *testing.T) {
	t.Parallel()
	for service, kind := range map[string]string{"lin-kv": "write", "seq-kv": "cas", "lin-tso": "ts"} {
		synctest.Test(t, func(t *testing.T) {
			s, answers := beginning(t, 0)
			synctest.Wait()
			s.host.stdin.Store(newQueue()) // the node gets no more requests, so it never replies
			body := []byte(`{"type":"` + kind + `","msg_id":7}`)
			s.take(t.Context(), message{"n1", service, body}, answers)
			if got := readLine(answers); !strings.Contains(got, `"code":13,`) {
				t.Errorf("%s: got %s", service, got)
			}
		})
	}
}
