//go:build !race

package sockets

import (
	"bytes"
	"errors"
	"io"
	"os"
	"syscall"
	"testing"
)

func newPipe(t testing.TB) (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = errors.Join(r.Close(), w.Close()) })
	return r, w
}

// The text is larger than the pipe's buffer, so the write is partial and has to wait.
func TestDirectPipeCarriesEveryByte(t *testing.T) {
	r, w := newPipe(t)
	in := DirectPipe(r)
	if _, isDirect := in.(direct); !isDirect {
		t.Fatalf("the pipe is read through %T", in)
	}
	if n, err := in.Read(nil); n != 0 || err != nil {
		t.Errorf("an empty read returned %d, %v", n, err)
	}
	text := bytes.Repeat([]byte("0123456789a"), 50_000)
	go func() {
		defer w.Close()
		if n, err := DirectPipe(w).Write(text); n != len(text) || err != nil {
			t.Errorf("wrote %d bytes: %v", n, err)
		}
	}()
	if got, err := io.ReadAll(in); err != nil || !bytes.Equal(got, text) {
		t.Errorf("read %d bytes: %v", len(got), err)
	}
}

func TestDirectPipeWithoutReader(t *testing.T) {
	r, w := newPipe(t)
	_ = r.Close()
	if _, err := DirectPipe(w).Write([]byte("a")); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("got %v, want EPIPE", err)
	}
}

// A direct call that blocks would stop a node that runs on one thread.
func TestBlockingPipeIsNotDirect(t *testing.T) {
	var ends [2]int
	if err := syscall.Pipe2(ends[:], syscall.O_CLOEXEC); err != nil {
		t.Fatal(err)
	}
	for _, fd := range ends {
		f := os.NewFile(uintptr(fd), "pipe")
		if got := DirectPipe(f); got != io.ReadWriter(f) {
			t.Errorf("a blocking pipe is used through %T", got)
		}
		_ = f.Close()
	}
}
