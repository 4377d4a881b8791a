package logs

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/repeats"
)

// A blocked reader does not block logging. Lines are dropped, and the loss is reported later.
func TestBlockedReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		log := NewWriter(w)
		start := time.Now()
		for range 2 * MaxLines {
			fmt.Fprintln(log, "line")
		}
		log.Close()
		if took := time.Since(start); took != FlushLimit {
			t.Errorf("Close took %v, want FlushLimit", took)
		}
		go func() {
			<-log.done
			w.Close()
		}()
		text, err := io.ReadAll(r)
		if lines := strings.Count(string(text), "line\n"); err != nil || lines > MaxLines+1 || !strings.Contains(string(text), "log lines were lost") {
			t.Errorf("%d lines, %v", lines, err)
		}
	})
}

// Repeated messages are rate-limited, and the number of suppressed lines is reported.
func TestRateLimitPerMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b bytes.Buffer
		handler := slog.NewTextHandler(&b, &slog.HandlerOptions{Level: slog.LevelDebug})
		log := slog.New(newLimiter(handler)).With("x", 1).WithGroup("g")
		for range 1000 {
			log.Warn("a warning")
			log.Info("news")
			log.Debug("asked for")
			time.Sleep(2 * time.Millisecond)
		}
		log.Error("once")
		for text, want := range map[string]int{"a warning": 2, "news": 2 * maxInfos, "asked for": 1000, "once": 1, "g.left_out=": 2} {
			if got := strings.Count(b.String(), text); got != want {
				t.Errorf("%d lines with %q, not %d", got, text, want)
			}
		}
	})
}

func TestLastingFailuresAreNotLimitedTwice(t *testing.T) {
	var b bytes.Buffer
	failures := repeats.New(slog.New(newLimiter(slog.NewTextHandler(&b, nil))))
	failures.Warn("n2", "down", "peer", "n2")
	failures.Warn("n3", "down", "peer", "n3")
	if !strings.Contains(b.String(), "peer=n3") {
		t.Errorf("the log lacks the second failure:\n%s", &b)
	}
}
