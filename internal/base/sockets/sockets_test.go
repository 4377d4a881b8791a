package sockets

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// A slow DNS server costs time, but no connection: the last result stays in use while the next
// lookup is pending.
func TestSlowLookups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		where, after, fails := "10.0.0.1", 5*time.Second, false
		n := &resolver{lookUp: func(ctx context.Context, host string) ([]string, error) {
			is, fails := where, fails
			time.Sleep(after)
			if fails {
				return nil, errors.New("no such host")
			}
			return []string{is}, ctx.Err()
		}}
		find := func(want ...string) {
			t.Helper()
			got, err := n.resolve("db1")
			if !slices.Equal(got, want) || (err == nil) != (len(want) > 0) {
				t.Errorf("after %v: %v, %v; want %v", after, got, err, want)
			}
		}
		later := func() {
			time.Sleep(after)
			synctest.Wait()
		}
		find()
		find()
		later()
		find("10.0.0.1")
		later()
		where = "10.0.0.2"
		find("10.0.0.1")
		later()
		find("10.0.0.2")
		later()
		where, after = "10.0.0.3", 0
		find("10.0.0.3")
		fails = true
		find("10.0.0.3")
	})
}

// A slow attempt does not delay the next. Only the first connection stays open, and few attempts
// run at a time.
func TestHedged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ends := make(chan net.Conn, 2)
		var attempts atomic.Int64
		began := time.Now()
		conn, err := Hedged(func(context.Context, string) (net.Conn, error) {
			time.Sleep(time.Second / time.Duration(attempts.Add(1)*attempts.Load()))
			end, conn := net.Pipe()
			ends <- end
			return conn, nil
		})(t.Context(), "")
		if took := time.Since(began); err != nil || took != redialInterval+time.Second/4 {
			t.Fatalf("%v after %v", err, took)
		}
		defer conn.Close()
		<-ends
		if _, err := (<-ends).Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the slow one: %v", err)
		}
		attempts.Store(0)
		_, err = Hedged(func(ctx context.Context, _ string) (net.Conn, error) {
			attempts.Add(1)
			<-ctx.Done()
			return nil, ctx.Err()
		})(t.Context(), "")
		if n := attempts.Load(); !errors.Is(err, context.DeadlineExceeded) || n > 4 {
			t.Errorf("%d attempts, %v", n, err)
		}
	})
}

// A connection that is not read takes what fits into its buffers, and never blocks.
func TestNonBlockingWriter(t *testing.T) {
	conn, _ := tcpPair(t)
	write := NonBlockingWriter(conn)
	if write == nil {
		t.Skip("not on this system")
	}
	if n := write([]byte("x")); n != 1 {
		t.Errorf("%d bytes of 1", n)
	}
	all, part := 0, make([]byte, 1<<20)
	for n := 1; n > 0 && all < 1<<30; all += n {
		n = write(part)
	}
	if all == 0 || all >= 1<<30 {
		t.Errorf("it took %d bytes", all)
	}
}

// failingListener returns a series of errors, and is then closed.
type failingListener struct {
	net.Listener
	errors []error
}

func (l *failingListener) Accept() (net.Conn, error) {
	if len(l.errors) == 0 {
		return nil, net.ErrClosed
	}
	err := l.errors[0]
	l.errors = l.errors[1:]
	return nil, err
}

func (l *failingListener) Close() error { return nil }

func TestFailedConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &failingListener{errors: []error{
			&net.OpError{Op: "accept", Err: os.NewSyscallError("accept4", syscall.ENOMEM)},
			errors.New("any other error"),
		}}
		server := &http.Server{ErrorLog: log.New(io.Discard, "", 0)}
		if err := server.Serve(persistentListener{l}); !errors.Is(err, net.ErrClosed) {
			t.Errorf("the server stopped with %v", err)
		}
	})
}

// A client that is refused for ever new reasons neither fills the log nor hides another client.
func TestRefusalsAreBounded(t *testing.T) {
	t.Parallel()
	log := &strings.Builder{}
	r := NewRefusalLog(slog.New(slog.NewTextHandler(log, nil)))
	for i := range 1000 {
		r.Add("10.0.0.9:1", strings.Repeat("x", i))
	}
	r.Add("10.0.0.8:1", "x")
	if n := strings.Count(log.String(), "\n"); n != 6 {
		t.Errorf("%d lines, want 6", n)
	}
}

func TestServerWithoutFilesSaysSo(t *testing.T) {
	t.Parallel()
	log := &strings.Builder{}
	r := NewRefusalLog(slog.New(slog.NewTextHandler(log, nil)))
	for delay := range 9 {
		fmt.Fprintf(r, "http: Accept error: too many open files; retrying in %dms\n", delay)
	}
	if n := strings.Count(log.String(), "too many open files"); n != 1 {
		t.Errorf("%d lines, want 1", n)
	}
}
