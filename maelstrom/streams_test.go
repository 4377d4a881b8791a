package maelstrom

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

func TestReadErrorEndsServe(t *testing.T) {
	broken := errors.New("broken")
	err := Serve(iotest.ErrReader(broken), io.Discard, io.Discard, Options{})
	if !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
	if err := Serve(nil, nil, nil, Options{Heartbeat: -1}); err == nil {
		t.Error("invalid options were accepted")
	}
}

// A blocked stdout does not keep the node from noticing the end of stdin.
func TestBlockedStdout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stdout := &blockedWriter{open: make(chan struct{})}
		defer close(stdout.open)
		f := newFeed()
		done := make(chan error)
		go func() { done <- Serve(f, stdout, io.Discard, Options{}) }()
		write := func(format string, args ...any) {
			_, _ = fmt.Fprintf(f, `{"src":"c1","dest":"n1","body":`+format+"}\n", args...)
		}
		write(initOne)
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
