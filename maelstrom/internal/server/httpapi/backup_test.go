package httpapi

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/backend"
)

// backupNode sends a backup of backupParts parts, and then ends with an error, which may be nil.
type backupNode struct {
	backend.BackupSource
	backend.Backend
	end error
}

const backupParts, backupPartBytes = 8, 8 << 10

func (n backupNode) Backup(time.Duration) (func(io.Writer) error, error) {
	return func(w io.Writer) error {
		for range backupParts {
			if _, err := w.Write(make([]byte, backupPartBytes)); err != nil {
				return err
			}
		}
		return n.end
	}, nil
}

// pipeListener accepts the connections that are sent to it.
type pipeListener chan net.Conn

func (l pipeListener) Addr() net.Addr { return &net.UnixAddr{} }
func (l pipeListener) Close() error   { close(l); return nil }

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, ok := <-l; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

// serveBackups returns a function that requests a backup of a node on a new connection.
func serveBackups(t *testing.T, node backend.Backend) func() (*http.Response, net.Conn) {
	s, _ := newTestServer(t)
	s.endpoint.Node = func() backend.Backend { return node }
	s.endpoint.Log = slog.New(slog.DiscardHandler)
	s.Routes.Handle("GET /backup", NewBackupHandler(s.endpoint))
	l := make(pipeListener)
	go func() { _ = s.Serve(l) }()
	return func() (*http.Response, net.Conn) {
		client, server := net.Pipe()
		l <- server
		fmt.Fprint(client, "GET /backup HTTP/1.1\r\nHost: n1\r\n\r\n")
		response, err := http.ReadResponse(bufio.NewReader(client), nil)
		if err != nil {
			t.Fatal(err)
		}
		return response, client
	}
}

func TestSlowClientGetsItsBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		response, _ := serveBackups(t, backupNode{})()
		for range backupParts {
			time.Sleep(BodyTimeout / 3) // one write of the server may span two pauses
			if _, err := io.CopyN(io.Discard, response.Body, backupPartBytes); err != nil {
				t.Fatal(err)
			}
		}
		if rest, err := io.ReadAll(response.Body); len(rest) > 0 || err != nil {
			t.Errorf("got %d more bytes, %v", len(rest), err)
		}
	})
}

// Clients that stop reading, or disconnect, do not keep a captured state alive.
func TestAbandonedBackupsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		request := serveBackups(t, backupNode{})
		want := func(status int) net.Conn {
			t.Helper()
			synctest.Wait()
			response, conn := request()
			if response.StatusCode != status {
				t.Fatalf("got %s, want %d", response.Status, status)
			}
			return conn
		}
		first := want(http.StatusOK)
		want(http.StatusOK)
		want(http.StatusServiceUnavailable)
		first.Close()
		want(http.StatusOK)
		time.Sleep(BodyTimeout)
		want(http.StatusOK)
		want(http.StatusOK)
	})
}

func TestFailedBackupIsNoCompleteResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		response, _ := serveBackups(t, backupNode{end: io.ErrShortWrite})()
		if _, err := io.ReadAll(response.Body); err == nil {
			t.Error("the response has ended without an error")
		}
		response, _ = serveBackups(t, &manualNode{})()
		if response.StatusCode != http.StatusNotImplemented {
			t.Errorf("a node without backups: got %s", response.Status)
		}
	})
}

// statelessNode fails before it has written anything of its backup.
type statelessNode struct{ backupNode }

func (statelessNode) Backup(time.Duration) (func(io.Writer) error, error) {
	return func(io.Writer) error { return io.ErrShortWrite }, nil
}

func TestBackupThatFailsAtOnceNamesTheCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		response, _ := serveBackups(t, statelessNode{})()
		body, err := io.ReadAll(response.Body)
		if response.StatusCode != http.StatusServiceUnavailable || string(body) != "short write\n" {
			t.Errorf("got %s with %q: %v", response.Status, body, err)
		}
	})
}

// curl sends a pipe in chunks, which may end anywhere in a line, and does not shut down its end.
func TestChunkedStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, node := newTestServer(t)
		l := make(pipeListener)
		go func() { _ = s.Serve(l) }()
		client, server := net.Pipe()
		l <- server
		var request strings.Builder
		request.WriteString("GET /stream HTTP/1.1\r\nHost: n1\r\nConnection: Upgrade\r\n" +
			"Upgrade: maelstrom\r\nTransfer-Encoding: chunked\r\n\r\n")
		chunks := httputil.NewChunkedWriter(&request)
		fmt.Fprint(chunks, `{"type":"ec`)
		fmt.Fprint(chunks, `ho"}`+"\n")
		chunks.Close()
		fmt.Fprint(client, request.String()+"\r\n")
		go func() {
			select {
			case call := <-node.calls:
				call.done(backend.OK(call.Body.Type(), nil))
			case <-t.Context().Done():
			}
		}()
		_ = client.SetReadDeadline(time.Now().Add(time.Minute))
		text, err := io.ReadAll(client)
		if err != nil || !strings.HasSuffix(string(text), "\r\n\r\n"+`{"type":"echo_ok"}`+"\n") {
			t.Errorf("got %q, %v", text, err)
		}
	})
}
