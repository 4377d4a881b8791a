package systemtest

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom"
	"maelraft/maelstrom/logs"
)

// A blocked stderr keeps a node neither from serving nor from exiting. Once it is read again, the
// log reports the lost lines. Long values are truncated.
func TestBlockedStderr(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stderr := &blockedWriter{open: make(chan struct{})}
		n := newNetwork(t, 0, "n1")
		f := newFeed()
		n.attach("n1", f)
		done := make(chan error)
		go func() {
			done <- maelstrom.Serve(f, n.stdout("n1"), stderr, Options{Seed: 1, LogLevel: slog.LevelDebug})
		}()
		n.init()
		long := strings.Repeat("x", 4*logs.MaxValue)
		for range logs.MaxLines {
			n.line("n1", fmt.Sprintf(`{"src":"%s","dest":"n2","body":{"type":"read","key":1}}`, long))
			n.line("n1", "garbage")
		}
		n.want("write_ok", "n1", "write", `"key":1,"value":1`)
		close(stderr.open)
		time.Sleep(time.Second)
		n.line("n1", "garbage")
		time.Sleep(time.Second)
		_ = f.Close()
		if err := <-done; err != nil {
			t.Error(err)
		}
		all := strings.Join(stderr.writes, "")
		if !strings.Contains(all, "log lines were lost") || len(stderr.writes) > 2*logs.MaxLines {
			t.Errorf("%d lines, and no report of lost ones", len(stderr.writes))
		}
		for _, line := range stderr.writes {
			if len(line) > 3*logs.MaxValue || strings.Count(line, "\n") > 2 {
				t.Errorf("%d bytes in a line: %.200q", len(line), line)
			}
		}
	})
	synctest.Test(t, func(t *testing.T) {
		stderr := &blockedWriter{open: make(chan struct{})}
		defer close(stderr.open)
		lines := strings.Repeat("garbage\n", 10*logs.MaxLines)
		began := time.Now()
		err := maelstrom.Serve(strings.NewReader(lines), io.Discard, stderr, Options{LogLevel: slog.LevelDebug})
		if took := time.Since(began); err != nil || took > 3*logs.FlushLimit {
			t.Errorf("ended after %v: %v", took, err)
		}
	})
}

// A blocked stdout does not keep the node from noticing the end of stdin.
func TestBlockedStdout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stdout := &blockedWriter{open: make(chan struct{})}
		defer close(stdout.open)
		f := newFeed()
		done := make(chan error)
		go func() { done <- maelstrom.Serve(f, stdout, io.Discard, Options{}) }()
		write := func(format string, args ...any) {
			_, _ = fmt.Fprintf(f, `{"src":"c1","dest":"n1","body":`+format+"}\n", args...)
		}
		_, _ = io.WriteString(f, initLine)
		write(`{"type":"write","msg_id":2,"key":1,"value":"%s"}`, strings.Repeat("x", maxRequest/2))
		for i := range 20 {
			write(`{"type":"read","msg_id":%d,"key":1}`, i+3)
			time.Sleep(10 * time.Millisecond)
		}
		_ = f.Close()
		began := time.Now()
		if err := <-done; err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("Serve returned after %v", took)
		}
	})
}
