package sockets

import (
	"io"
	"os"
	"testing"
	"time"
)

// A pipe that is opened again has deadlines, so it is polled, and it ends when its writer does.
func TestPollablePipe(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	_, _ = w.WriteString("a line\n")
	_ = w.Close()
	again := pollable(r, os.O_RDONLY)
	if again == r {
		t.Fatal("the pipe was not opened again")
	}
	defer again.Close()
	if err := again.SetReadDeadline(time.Time{}); err != nil {
		t.Error(err)
	}
	if text, err := io.ReadAll(again); string(text) != "a line\n" || err != nil {
		t.Errorf("read %q, %v", text, err)
	}
}

// The same holds for the end that the node writes to.
func TestPollableOutput(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	again := pollable(w, os.O_WRONLY)
	_ = w.Close()
	if err := again.SetWriteDeadline(time.Time{}); err != nil {
		t.Error(err)
	}
	_, _ = again.WriteString("a line\n")
	_ = again.Close()
	if text, err := io.ReadAll(r); string(text) != "a line\n" || err != nil {
		t.Errorf("read %q, %v", text, err)
	}
}
