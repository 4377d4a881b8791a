package maelstrom

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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
		go func() { done <- Serve(f, n.stdout("n1"), stderr, Options{Seed: 1, LogLevel: slog.LevelDebug}) }()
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
		err := Serve(strings.NewReader(lines), io.Discard, stderr, Options{LogLevel: slog.LevelDebug})
		if took := time.Since(began); err != nil || took > 3*logs.FlushLimit {
			t.Errorf("ended after %v: %v", took, err)
		}
	})
}
