package mesh

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync"
	"syscall"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/flow"
	"maelraft/maelstrom/internal/jsonl"
	"maelraft/maelstrom/internal/sockets"
)

// refusedError is the reason that a peer gives for refusing our link.
type refusedError string

func (e refusedError) Error() string { return string(e) }

// enqueue queues a line for the peer, if there is a connection and its queue has capacity.
func (l *link) enqueue(line []byte) bool {
	if q := l.queue.Load(); q == nil || !q.Add(line, MaxQueue) {
		l.dropped.Add(1)
		return false
	}
	l.sent.Add(int64(len(line)))
	return true
}

// run keeps the outgoing connection up until the context ends.
func (l *link) run(ctx context.Context) {
	for ctx.Err() == nil && !l.mesh.leaving.Load() {
		next := time.Now().Add(PingInterval)
		err := l.connect(ctx)
		if ctx.Err() == nil {
			l.setState(withoutLocalPort(err))
			sockets.Sleep(ctx, time.Until(next))
		}
	}
}

// setState records that the connection is up, or why it is down. It logs and reports only changes.
func (l *link) setState(err error) {
	l.mu.Lock()
	previous := l.err
	l.up, l.err = err == nil, err
	l.mu.Unlock()

	switch cfg := &l.mesh.cfg; {
	case err == nil:
		cfg.Log.Info("link up", "to", l.peer)
	case previous == nil || err.Error() != previous.Error():
		cfg.Log.Info("link down", "to", l.peer, "reason", err)
		// When a process exits, its kernel resets its connections and refuses new ones.
		if errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.ECONNREFUSED) {
			cfg.PeerChanged(l.peer, backend.PeerEnded)
		}
	}
}

// withoutLocalPort removes the part of an error that differs for each attempt.
func withoutLocalPort(err error) error {
	if op := (*net.OpError)(nil); errors.As(err, &op) {
		op.Source = nil
	}
	return err
}

// connect opens a connection and uses it until it breaks.
func (l *link) connect(ctx context.Context) error {
	conn, err := l.mesh.cfg.Dial(ctx, l.mesh.cfg.Addresses[l.peer])
	if sockets.IsTimeout(err) {
		return fmt.Errorf("no answer within %v", sockets.DialTimeout)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	context.AfterFunc(ctx, func() { conn.Close() }) // which also ends a blocked write
	if err := sockets.CheckPeer(conn, l.peer); err != nil {
		return err
	}
	in := bufio.NewReader(newSilenceDetector(conn, conn))
	if err := l.handshake(conn, in); err != nil {
		return err
	}
	l.setState(nil)

	q := flow.NewQueue()
	q.TryWrite = sockets.NonBlockingWriter(conn)
	context.AfterFunc(ctx, q.Close)
	l.queue.Store(q)
	var writers sync.WaitGroup
	writers.Go(func() {
		_, err := q.WriteTo(conn)
		cancel(err)
	})
	writers.Go(func() { l.ping(ctx, q) })
	cancel(l.readEchoes(in))
	writers.Wait()
	return context.Cause(ctx)
}

// handshake upgrades an HTTP connection to a link.
func (l *link) handshake(conn net.Conn, in *bufio.Reader) error {
	cfg := &l.mesh.cfg
	request, err := http.NewRequest(http.MethodGet, "http://"+cfg.Addresses[l.peer]+"/link", nil)
	if err != nil {
		return err
	}
	request.Header = http.Header{
		"Connection": {"Upgrade"}, "Upgrade": {Protocol}, "Link-Cluster": {cfg.Cluster},
		"Link-From": {cfg.Name}, "Link-To": {l.peer}, "Link-Life": {l.mesh.incarnation},
		"Link-Id": {cfg.Identity.ID}, "Link-Known-Id": {cfg.Identity.PeerID(l.peer)},
	}
	_ = request.Write(conn) // if it fails, reading the response gives the better error
	response, err := http.ReadResponse(in, request)
	if err != nil || response.StatusCode == http.StatusSwitchingProtocols {
		return err
	}
	reason, _ := io.ReadAll(io.LimitReader(response.Body, 500))
	if sockets.WantsTLS(reason) {
		return sockets.ErrWantsTLS
	}
	return refusedError(fmt.Sprintf("%s refuses: %s", cfg.Addresses[l.peer], bytes.TrimSpace(reason)))
}

// ping keeps an idle connection alive, and sends the greeting whenever it has changed.
func (l *link) ping(ctx context.Context, q *flow.Queue) {
	var sent []byte
	for ; ctx.Err() == nil; sockets.Sleep(ctx, PingInterval) {
		if greeting := l.greeting(); !bytes.Equal(greeting, sent) && q.Add(greeting, MaxQueue) {
			sent = greeting
		}
		q.Add(fmt.Appendf(nil, "%s%d", pingPrefix, time.Since(l.created)), MaxQueue)
	}
}

// readEchoes reads what the receiving end sends back, until the connection breaks.
func (l *link) readEchoes(in io.Reader) error {
	defer l.takesFrames.Store(false)
	for lines := jsonl.NewReader(in, flow.Small); ; {
		line, err := lines.Next()
		if errors.Is(err, io.EOF) {
			return errors.New("closed by the other end")
		}
		if err != nil {
			return err
		}
		text, isPing := bytes.CutPrefix(line, []byte(pingPrefix))
		if sentAt, err := strconv.ParseInt(string(text), 10, 64); isPing && err == nil {
			l.roundTrip.Store(int64(time.Since(l.created)) - sentAt)
		}
		if string(line) == framesLine {
			l.takesFrames.Store(true)
		}
		if string(line) == linkedLine && l.hasReceiver() && !l.hasFault() {
			l.mesh.cfg.PeerChanged(l.peer, backend.PeerLinked)
		}
	}
}
