package mesh

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/limits"
)

// receiver is an incoming connection.
type receiver struct {
	from     *hello
	address  string // of the remote end
	process  string // see Mesh.process
	close    context.CancelFunc
	greeting *greeting // nil until it has arrived; guarded by link.mu
}

// ServeHTTP serves GET /link: it receives from a peer until the connection breaks.
func (m *Mesh) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	refuse := func(status int, err error) {
		m.cfg.Refusals.Add(r.RemoteAddr, err.Error())
		if errors.As(err, new(supersededError)) && !m.leaving.Load() {
			w.Header().Set(supersededHeader, "true")
		}
		if detailed := (detailedRefusal{}); errors.As(err, &detailed) {
			maps.Copy(w.Header(), detailed.header)
		}
		http.Error(w, err.Error(), status)
	}
	peer, status, err := m.checkHandshake(r)
	if err != nil {
		refuse(status, err)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	rec := &receiver{
		from: peer, address: r.RemoteAddr, process: r.Header.Get("Link-Life"), close: cancel,
	}
	l, status, err := m.addReceiver(rec)
	if err != nil {
		refuse(status, err)
		return
	}
	defer m.removeReceiver(l, rec)
	if err := m.acceptRun(peer, r.Header); err != nil {
		refuse(http.StatusForbidden, err)
		return
	}
	m.RecordContact(r.RemoteAddr)
	header := http.Header{}
	m.writeHello(header)
	conn, in, err := sockets.UpgradeWith(w, Protocol, header)
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	if m.cfg.ReceiveFrame != nil && writeLine(conn, framesLine) != nil {
		return
	}
	detector := newSilenceDetector(conn, in)
	go l.keepAlive(ctx, detector)
	l.receive(rec, conn, &progressReader{link: l, in: detector})
}

// Serves reports whether a handshake is meant for this Mesh, where several share a port.
func (m *Mesh) Serves(r *http.Request) bool { return r.Header.Get("Link-Cluster") == m.cfg.Cluster }

// addReceiver replaces a peer's old connection, which may be dead without a sign. If that belongs
// to another process, two nodes have one name: the one with the later configuration stays if their
// incarnations differ, and otherwise the first one.
func (m *Mesh) addReceiver(r *receiver) (l *link, status int, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.checkPeer(r.from); err != nil {
		return nil, http.StatusForbidden, err
	}
	l = m.openLink(r.from.name)
	l.mu.Lock()
	defer l.mu.Unlock()
	if old := l.receiver; old != nil {
		isSuccessor := r.from.id != old.from.id && r.from.at.IsAfter(old.from.at)
		if r.process != old.process && !isSuccessor {
			return nil, http.StatusConflict, namesakeError(old.from, r.from)
		}
		old.close()
	}
	if s := l.sender; s != nil && s.to.id != r.from.id {
		s.close(fmt.Errorf("%s has replaced %s", r.from.id, s.to.id))
	}
	l.receiver = r
	l.hello.Store(r.from)
	return l, 0, nil
}

// removeReceiver forgets a connection, and with it the link unless the node has to keep that.
func (m *Mesh) removeReceiver(l *link, r *receiver) {
	m.mu.Lock()
	defer m.mu.Unlock()
	l.mu.Lock()
	if l.receiver == r {
		l.receiver = nil
	}
	l.mu.Unlock()
	m.updateLinks()
}

func (l *link) hasReceiver() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.receiver != nil
}

// receive delivers messages and echoes pings until the connection breaks.
func (l *link) receive(r *receiver, conn net.Conn, in io.Reader) {
	for lines := jsonl.NewReader(in, backend.MaxLine); ; {
		line, err := lines.Next()
		switch {
		case jsonl.IsTooLong(err):
			l.mesh.cfg.Limits.Add(limits.Line, "dropped a line from a peer",
				"peer", l.peer, "error", err)
		case err != nil:
			return
		case bytes.HasPrefix(line, []byte(pingPrefix)):
			if writeLine(conn, string(line)) != nil {
				return
			}
		case bytes.HasPrefix(line, []byte(greetingPrefix)):
			l.handleGreeting(r, line[len(greetingPrefix):])
		case l.mesh.isMuted():
		default:
			l.received.Add(int64(len(line)))
			l.in.pass(line)
		}
	}
}

// keepAlive writes to the sender regularly, if only an empty line. Pings wait behind a long line,
// so one that takes more than MaxSilence to arrive or to be handled would break the link each time.
func (l *link) keepAlive(ctx context.Context, d *silenceDetector) {
	for err := error(nil); err == nil && ctx.Err() == nil; sockets.Sleep(ctx, PingInterval) {
		line := ""
		if time.Since(time.Unix(0, d.lastRead.Load())) < 2*PingInterval && !l.hasFault() {
			line = linkedLine
		}
		err = writeLine(d.conn, line)
	}
}

// writeLine writes to the sending end, which always reads unless it is dead.
func writeLine(conn net.Conn, line string) error {
	_ = conn.SetWriteDeadline(time.Now().Add(sockets.DialTimeout))
	_, err := io.WriteString(conn, line+"\n")
	return err
}

// progressReader tells the node at intervals that a long line from the peer is still arriving.
type progressReader struct {
	link       *link
	in         io.Reader
	reportedAt time.Time
}

func (r *progressReader) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	if n > 0 && p[n-1] != '\n' && time.Since(r.reportedAt) > PingInterval {
		r.reportedAt = time.Now()
		r.link.mesh.cfg.PeerChanged(r.link.peer, backend.PeerSending)
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF // so that a line without its end is dropped
	}
	return n, err
}
