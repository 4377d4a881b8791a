package mesh

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/limits"
)

// enqueue queues a line for the peer, if there is a connection and its queue has capacity.
func (l *link) enqueue(line []byte) bool {
	switch q := l.queue.Load(); {
	case q == nil || l.mesh.isMuted():
	case q.Add(line, MaxQueue):
		l.sent.Add(int64(len(line)))
		return true
	case !q.IsClosed():
		l.countFullQueue()
	}
	l.dropped.Add(1)
	return false
}

func (l *link) countFullQueue() {
	l.mesh.cfg.Limits.Add(limits.Queue, "message dropped: too many wait on a link", "peer", l.peer)
}

// errNoAddress is the state of a link with a member whose address is unknown.
var errNoAddress = errors.New("its address is unknown: name it in --peers")

// sender is an outgoing connection.
type sender struct {
	address string
	to      *hello
	close   context.CancelCauseFunc
}

// run keeps the outgoing connection up until the context ends. It tries the peer's addresses in
// turn, beginning with the last one that worked.
func (l *link) run(ctx context.Context) {
	for address := ""; ctx.Err() == nil && !l.mesh.leaving.Load(); {
		next := time.Now().Add(PingInterval)
		address = l.nextAddress(address)
		err := l.connect(ctx, address)
		if ctx.Err() != nil {
			return
		}
		wasUp := l.connectedAddress() != ""
		l.setDown(address, l.explainLoopback(ctx, address, withoutLocalPort(err)))
		if wasUp {
			address = ""
		}
		sockets.Sleep(ctx, time.Until(next))
	}
}

// nextAddress returns the address to try after one has failed, or the first one for "".
func (l *link) nextAddress(failed string) string {
	all := l.mesh.addresses(l.peer)
	switch {
	case len(all) == 0:
		return ""
	case failed == "" && slices.Contains(all, l.lastGood):
		return l.lastGood
	}
	return all[(slices.Index(all, failed)+1)%len(all)]
}

// connectedAddress returns the address of the outgoing connection, or "" if there is none.
func (l *link) connectedAddress() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.sender == nil {
		return ""
	}
	return l.sender.address
}

// setUp records an outgoing connection, unless it leads to a former incarnation of the peer.
func (l *link) setUp(s *sender) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.mesh.checkPeer(s.to); err != nil {
		return err
	}
	if r := l.receiver; r != nil && r.from.id != s.to.id {
		return fmt.Errorf("%s has %s, but %s is connected", s.address, s.to.id, r.from.id)
	}
	l.sender, l.err, l.lastGood = s, nil, s.address
	l.hello.Store(s.to)
	l.twinSince = time.Time{}
	clear(l.errnos)
	return nil
}

// setDown records why there is no connection to an address.
func (l *link) setDown(address string, err error) {
	l.mu.Lock()
	l.sender, l.err = nil, err
	l.mu.Unlock()
	awaitsLog := errors.Is(err, errNoAddress) && l.mesh.cfg.Incarnation != "" // which has the address
	level := slog.LevelInfo
	if errors.As(err, new(loopbackError)) { // which does not end by itself
		level = slog.LevelWarn
	}
	if !awaitsLog {
		l.mesh.failures.Report(level, l.peer, "link down", "to", l.peer, "reason", err)
		l.reportExit(address, err)
	}
}

// reportExit tells the node if the peer's process seems to have ended, unless the last attempt has
// failed in the same way.
func (l *link) reportExit(address string, err error) {
	var errno syscall.Errno
	_ = errors.As(err, &errno) // it stays 0 for any other error
	isNew := l.errnos[address] != errno
	l.errnos[address] = errno

	// When a process exits, its kernel resets its connections and refuses new ones. A refusal at
	// another address than the peer's last one says nothing about the peer.
	hasExited := errno == syscall.ECONNRESET || errno == syscall.ECONNREFUSED
	if isNew && hasExited && (l.lastGood == "" || l.lastGood == address) {
		l.mesh.cfg.PeerChanged(l.peer, backend.PeerEnded)
	}
}

// withoutLocalPort removes the part of an error that tells an operator nothing.
func withoutLocalPort(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		op.Source = nil
	}
	return err
}

// connect opens a connection and uses it until it breaks.
func (l *link) connect(ctx context.Context, address string) error {
	if address == "" {
		return errNoAddress
	}
	if l.mesh.isLocating() {
		return errLocating
	}
	conn, err := l.mesh.cfg.Dial(ctx, address)
	if sockets.IsTimeout(err) {
		return fmt.Errorf("no answer within %v", sockets.DialTimeout)
	}
	if err != nil {
		return unreached(err)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	context.AfterFunc(ctx, func() { conn.Close() }) // which also ends a blocked write
	if err := sockets.CheckPeer(conn, l.peer); err != nil {
		return unreached(err)
	}
	in := bufio.NewReader(newSilenceDetector(conn, conn))
	peer, err := l.handshake(address, conn, in)
	if err != nil {
		return err
	}
	if err := l.setUp(&sender{address: address, to: peer, close: cancel}); err != nil {
		return err
	}
	l.mesh.recordAcceptance(peer)

	q := bounded.NewQueue()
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

// handshake upgrades an HTTP connection to a link, and returns what the peer says about itself.
func (l *link) handshake(address string, conn net.Conn, in *bufio.Reader) (*hello, error) {
	request := &http.Request{
		Method: http.MethodGet, URL: &url.URL{Host: address, Path: "/link"},
		Header: l.mesh.requestHeader(l.peer),
	}
	l.writeRuns(request.Header)
	if l.mesh.expects(l.peer, address) {
		request.Header.Set(expectedHeader, "true")
	}
	_ = request.Write(conn) // if it fails, reading the response gives the better error
	response, err := http.ReadResponse(in, request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusSwitchingProtocols {
		return readHello(l.peer, response.Header)
	}
	reason, _ := io.ReadAll(io.LimitReader(response.Body, 500))
	if sockets.WantsTLS(reason) {
		return nil, sockets.ErrWantsTLS
	}
	err = fmt.Errorf("%s refuses: %s", address, bytes.TrimSpace(reason))
	if response.StatusCode == http.StatusMisdirectedRequest {
		return nil, unreached(err)
	}
	if response.Header.Get(supersededHeader) != "" {
		l.mesh.rejectedBy.Store(&l.peer)
		l.mesh.reportReplacement(err)
	}
	if forks := response.Header.Values(settledForkHeader); len(forks) > 0 {
		l.mesh.reconsiderFork(l.peer, address, forks[0])
	}
	l.handleRunRefusal(response.Header)
	l.handleTwinRefusal(response.Header)
	return nil, err
}

// reportReplacement logs that a peer knows another node of this one's name. It says nothing for a
// node that is still joining: a peer that is behind may know only its predecessor.
func (m *Mesh) reportReplacement(reason error) {
	isJoining := m.cfg.Incarnation != "" && m.members.Load().idOf(m.cfg.Name) != m.id
	if m.initialVoters.Load() == nil || isJoining {
		return
	}
	m.failures.Report(slog.LevelError, ownName, "this "+m.cfg.Name+" has been replaced, or its "+
		"peers are of another cluster: stop it, and check its data directory", "reason", reason)
}

// ping keeps an idle connection alive, and sends the greeting whenever it has changed.
func (l *link) ping(ctx context.Context, q *bounded.Queue) {
	var sent []byte
	for ; ctx.Err() == nil; sockets.Sleep(ctx, PingInterval) {
		if greeting := l.greeting(); !bytes.Equal(greeting, sent) && q.Add(greeting, MaxQueue) {
			sent = greeting
		}
		q.Add(fmt.Appendf(nil, "%s%d", pingPrefix, time.Since(l.created)), MaxQueue)
	}
}

// readEchoes reads what the receiving end sends back, until the connection breaks. The log calls
// the link up at the first echo, so connections that are accepted and closed at once are one
// lasting failure.
func (l *link) readEchoes(in io.Reader) error {
	defer l.takesFrames.Store(false)
	logUp := sync.OnceFunc(func() {
		l.mesh.failures.End(l.peer)
		l.mesh.cfg.Log.Info("link up", "to", l.peer)
	})
	for lines := jsonl.NewReader(in, bounded.Small); ; {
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
			logUp()
		}
		if string(line) == framesLine {
			l.takesFrames.Store(true)
		}
		if string(line) == linkedLine && l.hasReceiver() && !l.hasFault() {
			l.mesh.cfg.PeerChanged(l.peer, backend.PeerLinked)
		}
	}
}
