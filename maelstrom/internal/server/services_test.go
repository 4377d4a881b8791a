package server

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
)

// withServices gives a program services, with a stub as their node.
func withServices(c *config) {
	own := *c
	own.bootstrap = true
	own.useStub(echoing(c.name))
	c.services = newServices(own)
}

func TestServices(t *testing.T) {
	inCluster(t, 3, withServices, func(c *testCluster) {
		// Each service has its own keys.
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

// slowServices returns services whose node takes some time to start, and a queue for their replies.
func slowServices(
	t *testing.T, late time.Duration, answer func(jsonl.Object) string,
) (*services, *bounded.Queue) {
	cfg := config{
		name: "n1", nodes: []string{"n1"}, timeout: time.Second, log: slog.New(slog.DiscardHandler),
	}
	node := cfg.useStub(answer)
	cfg.own.Start = func(backend.Cluster) (backend.Backend, error) {
		sockets.Sleep(t.Context(), late)
		return node, nil
	}
	s := newServices(cfg)
	t.Cleanup(start(t.Context(), s.run))
	return s, bounded.NewQueue()
}

// The services of a new cluster start when all nodes are up. An earlier request waits for that, but
// not until the program's own client times out.
func TestServicesStartLate(t *testing.T) {
	t.Parallel()
	for late, want := range map[time.Duration]string{
		time.Second / 4: `{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","by":"n1","in_reply_to":7}}`,
		2 * time.Second: `{"src":"lin-kv","dest":"n1","body":{"type":"error","code":11,"text":"not done: the node is down or overloaded","in_reply_to":7}}`,
	} {
		synctest.Test(t, func(t *testing.T) {
			s, answers := slowServices(t, late, echoing("n1"))
			start := time.Now()
			s.handle(t.Context(), toService("lin-kv", `{"type":"read","msg_id":7}`), answers)
			if got := readLine(answers); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
			if took := time.Since(start); took > 500*time.Millisecond {
				t.Errorf("the answer took %v", took)
			}
		})
	}
}

func toService(name, body string) jsonl.Message {
	return jsonl.Message{Src: "n1", Dest: name, Body: split([]byte(body))}
}

func readLine(q *bounded.Queue) string {
	line := make([]byte, 1000)
	n, _ := q.Read(line)
	return strings.TrimSuffix(string(line[:n]), "\n")
}

// The requests that wait for a service are limited by their number and their size.
func TestServicesHaveLimits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, answers := slowServices(t, 2*time.Second, echoing("n1"))
		const others = serviceBudget - 10*serviceOverhead
		s.budget.TryAcquire(others)
		request := `{"x":"` + strings.Repeat("x", serviceOverhead-8) + `"}`
		for i := range 6 { // each of which counts as two
			if answers.Len() > 0 {
				t.Errorf("request %d was refused: %s", i, readLine(answers))
			}
			s.handle(t.Context(), toService("lin-kv", request), answers)
		}
		if got := readLine(answers); !strings.Contains(got, `"code":11,"text":"too many requests are waiting"`) {
			t.Errorf("the last one got %s", got)
		}
		time.Sleep(3 * time.Second)
		if !s.budget.TryAcquire(serviceBudget - others) {
			t.Error("finished requests are still charged")
		}
	})
}

func TestServiceTimeoutHasCode13(t *testing.T) {
	t.Parallel()
	for service, kind := range map[string]string{"lin-kv": "write", "seq-kv": "cas", "lin-tso": "ts"} {
		synctest.Test(t, func(t *testing.T) {
			s, answers := slowServices(t, 0, scripted("", ""))
			synctest.Wait()
			s.handle(t.Context(), toService(service, `{"type":"`+kind+`","msg_id":7}`), answers)
			if got := readLine(answers); !strings.Contains(got, `"code":13,`) {
				t.Errorf("%s: got %s", service, got)
			}
		})
	}
}

// The node of the services cannot use --join, so no error about its directory recommends that.
func TestServicesAreNotAdvisedToJoin(t *testing.T) {
	t.Parallel()
	d := directory{path: t.TempDir()}
	cfg := config{
		name: "n1", nodes: []string{"n1"}, own: &Own{}, cannotJoin: true,
		log: slog.New(slog.DiscardHandler),
	}
	must(t, cfg.openDirectory(d, nil, 0))
	s := newServices(cfg)
	must(t, os.WriteFile(filepath.Join(d.path, "identity.json"), []byte("{"), 0o600))
	damaged := cfg.openDirectory(d, nil, 0)
	s.mesh.StopForLostEntries(io.EOF)
	for _, err := range []error{damaged, cfg.lostLogError(d.path), s.mesh.Conflict()} {
		if err == nil || !strings.Contains(err.Error(), backend.NewNameAdvice) {
			t.Errorf("got %v", err)
		}
	}
}
