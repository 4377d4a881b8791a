package server

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/operator/health"
	"maelraft/maelstrom/internal/server/limits"
	"maelraft/maelstrom/internal/server/mesh"
)

// A node that has exited is restarted. Requests in between get a definite error.
func TestNodeRestarts(t *testing.T) {
	inCluster(t, 1, func(c *config) { c.onExit = restartProgram }, func(c *testCluster) {
		c.ask("n1", `{"type":"crash"}`, 504, `"code":0`)
		time.Sleep(restartDelay)
		c.ask("n1", `{"type":"echo"}`, 200, `"by":"n1"`)
		go c.ask("n1", `{"type":"crash"}`, 504, `"code":0`)
		synctest.Wait()
		c.ask("n1", `{"type":"echo"}`, 503, `"code":11`)
		time.Sleep(restartDelay + time.Millisecond)
		c.ask("n1", `{"type":"echo"}`, 200, `"by":"n1"`)
		time.Sleep(backend.ChangeTimeoutFactor * time.Second)
	})
}

func TestOnlyAProgramWithADirectoryIsRestartedByDefault(t *testing.T) {
	t.Parallel()
	yes, no := true, false
	for i, c := range []struct {
		options Options
		want    exitPolicy
	}{
		{Options{}, restartProgram},
		{Options{Restart: &no}, endMember},
		{Options{Bin: "node"}, stayDown},
		{Options{Bin: "node", Restart: &yes}, restartProgram},
		{Options{Bin: "node", Restart: &no}, endMember},
		{Options{Bin: "node", DataFlag: "--dir"}, restartProgram},
		{Options{Bin: "node", DataFlag: "--dir", Restart: &no}, endMember},
	} {
		if got := c.options.exitPolicy(); got != c.want {
			t.Errorf("row %d: got %d, want %d", i, got, c.want)
		}
	}
}

// The process stays alive, so that no supervisor restarts the program either.
func TestProgramThatStaysDownSaysWhy(t *testing.T) {
	inCluster(t, 1, func(c *config) { c.onExit = stayDown }, func(c *testCluster) {
		c.ask("n1", `{"type":"crash"}`, 504, `"code":0`)
		time.Sleep(backend.ChangeTimeoutFactor * time.Second)
		c.ask("n1", `{"type":"echo"}`, 503, `"code":11`)
		if status, text := c.get("n1/livez"); status != 200 {
			c.Errorf("/livez: %s", text)
		}
		status, text := c.get("n1/readyz")
		if status != 503 || !strings.Contains(text, "--restart") {
			c.Errorf("/readyz: %d, %s", status, text)
		}
		var table strings.Builder
		_, _ = health.Write(c.Context(), &table, io.Discard, c.remotes(), false)
		if !strings.Contains(table.String(), "--data-flag") {
			c.Errorf("status says:\n%s", &table)
		}
	})
}

// deaf is a node that answers init and reads nothing more.
func deaf(ctx context.Context, in io.Reader, out, _ io.Writer) error {
	_, _ = in.Read(make([]byte, 1000))
	_, _ = io.WriteString(out, `{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}`+"\n")
	<-ctx.Done()
	return nil
}

// Requests that pile up are rejected while there is still capacity for the peers' messages.
func TestLoadLeavesRoom(t *testing.T) {
	inCluster(t, 1, func(c *config) { c.node = deaf }, func(c *testCluster) {
		line := make([]byte, backend.MaxLine-50)
		peers := func() bool { return c.members["n1"].lines.write(line, mesh.MaxQueue) }
		if !peers() {
			t.Error("there is no room for a peer at first")
		}
		c.ask("n1", `{"type":"echo"}`, 503, `{"type":"error","code":11,"text":"not done: the node is down or overloaded"}`)
		if !peers() || peers() {
			t.Error("the room for peers is not what it should be")
		}
	})
}

// runAlone runs a node and returns why it has ended.
func runAlone(t *testing.T, node Node) error {
	t.Helper()
	m := newLoneMember(func(c *config) {
		c.node, c.onExit, c.initTimeout = node, restartProgram, initTimeout
	})
	return m.serve(t.Context(), newFakeNetwork().listen("n1"), func() { t.Error("it is up") })
}

// A node that fails before init_ok is not restarted, and the error says why.
func TestNodeThatFailsInit(t *testing.T) {
	t.Parallel()
	for want, node := range map[string]Node{
		"no module named x": func(context.Context, io.Reader, io.Writer, io.Writer) error {
			return errors.New("no module named x")
		},
		"it has not answered init within 10s": silent,
		"unfinished line is: {}": func(ctx context.Context, _ io.Reader, out, _ io.Writer) error {
			_, _ = io.WriteString(out, "{}")
			<-ctx.Done()
			return nil
		},
		`it answers init with {"type":"error"}`: func(ctx context.Context, _ io.Reader, out, _ io.Writer) error {
			_, _ = io.WriteString(out, "hello\n"+`{"src":"n1","dest":"c0","body":{"type":"error"}}`+"\n")
			<-ctx.Done()
			return nil
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			if err := runAlone(t, node); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, not %s", err, want)
			}
		})
	}
}

func TestDroppedLineNamesItsEncoding(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	counter := limits.New(slog.New(slog.NewTextHandler(&log, nil)))
	n := newLineNode(&member{limits: counter})
	n.readOutput(strings.NewReader("\uFEFF{}\n"), nil)
	if !strings.Contains(log.String(), "byte order mark") {
		t.Error(log.String())
	}
}

// A program's children end with it, whether it exits or is killed.
func TestProgramsChildren(t *testing.T) {
	t.Parallel()
	for _, script := range []string{"sleep 60 & echo ready", "sleep 60 & echo ready; wait"} {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		ready := lineWriter(func([]byte) { stop() })
		// The child has our stdout, and would keep it open for a minute.
		err := Program("/bin/sh", []string{"-c", script})(ctx, strings.NewReader(""), ready, io.Discard)
		if err == nil || ctx.Err() == nil {
			t.Errorf("%s: %v", script, err)
		}
	}
}

// A client that is waiting when the shutdown begins still gets its reply.
func TestShutdownAnswersPendingRequests(t *testing.T) {
	inCluster(t, 1, func(c *config) { c.timeout = 2 * time.Second }, func(c *testCluster) {
		start := time.Now()
		time.AfterFunc(time.Second/2, c.stop)
		c.ask("n1", `{"type":"later"}`, 200, `"by":"n1"`)
		c.wantElapsed(start, time.Second)
	})
}

// A program has the clients' timeout to reply, and no more.
func TestProgramsAnswerInTime(t *testing.T) {
	inCluster(t, 1, nil, func(c *testCluster) {
		start := time.Now()
		c.ask("n1", `{"type":"echo","via":"nobody"}`, 501, "")
		c.ask("n1", `{"type":"silence"}`, 504, `"code":0`)
		c.wantElapsed(start, time.Second)
	})
}
