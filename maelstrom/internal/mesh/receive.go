package mesh

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/jsonl"
	"maelraft/maelstrom/internal/sockets"
)

// receiver is an incoming connection.
type receiver struct {
	incarnation string // of the peer
	close       context.CancelFunc
	greeting    *greeting // nil until it has arrived; guarded by link.mu
}

// ServeHTTP serves GET /link: it receives from a peer until the connection breaks.
func (m *Mesh) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	refuse := func(status int, err error) {
		m.cfg.Refusals.Add(r.RemoteAddr, err.Error())
		http.Error(w, err.Error(), status)
	}
	if status, err := m.checkHandshake(r); err != nil {
		refuse(status, err)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	l := m.links[r.Header.Get("Link-From")]
	rec := &receiver{incarnation: r.Header.Get("Link-Life"), close: cancel}
	if !l.addReceiver(rec) {
		refuse(http.StatusConflict,
			fmt.Errorf("another %s is connected: two nodes have one name", l.peer))
		return
	}
	defer l.removeReceiver(rec)
	conn, in, err := sockets.Upgrade(w, Protocol)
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

// checkHandshake returns the HTTP status and the reason if a link must be refused.
func (m *Mesh) checkHandshake(r *http.Request) (status int, err error) {
	h, name := r.Header, m.cfg.Name
	from, to := h.Get("Link-From"), h.Get("Link-To")
	switch protocol := h.Get("Upgrade"); {
	case strings.HasPrefix(protocol, protocolName) && protocol != Protocol:
		return http.StatusUpgradeRequired, fmt.Errorf(
			"%s runs another version of maelraft: it speaks %s, not %s", name, Protocol, protocol)
	case protocol != Protocol:
		return http.StatusUpgradeRequired, errors.New("only nodes connect here")
	case !m.Serves(r):
		return http.StatusForbidden, fmt.Errorf(
			"this is cluster %q, not %q", m.cfg.Cluster, h.Get("Link-Cluster"))
	case to != name:
		return http.StatusMisdirectedRequest, fmt.Errorf("this is %s, not %q", name, to)
	case !m.IsPeer(from):
		return http.StatusForbidden, fmt.Errorf("%s has no %q among its --peers", name, from)
	}
	if err := sockets.CheckCaller(r.TLS, from); err != nil {
		return http.StatusForbidden, err
	}
	return http.StatusForbidden, m.checkIdentity(from, h.Get("Link-Id"), h.Get("Link-Known-Id"))
}

// checkIdentity returns an error unless both nodes have the IDs by which the other one knows them.
func (m *Mesh) checkIdentity(peer, peerID, ourID string) error {
	switch known := m.cfg.Identity.PeerID(peer); {
	case ourID != "" && ourID != m.cfg.Identity.ID:
		m.rejectedBy.Store(&peer)
		return fmt.Errorf("%s knows another %s", peer, m.cfg.Name)
	case known != "" && known != peerID:
		return fmt.Errorf("%s knows another %s", m.cfg.Name, peer)
	}
	return nil
}

// addReceiver replaces the peer's old connection, which may be dead without a sign. If that belongs
// to another process, two nodes have one name, and the first one stays.
func (l *link) addReceiver(r *receiver) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.receiver != nil && l.receiver.incarnation != r.incarnation {
		return false
	}
	if l.receiver != nil {
		l.receiver.close()
	}
	l.receiver = r
	return true
}

func (l *link) removeReceiver(r *receiver) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.receiver == r {
		l.receiver = nil
	}
}

func (l *link) hasReceiver() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.receiver != nil
}

// receive delivers messages and echoes pings until the connection breaks.
func (l *link) receive(r *receiver, conn net.Conn, in io.Reader) {
	for lines := jsonl.NewReader(in, MaxLine); ; {
		line, err := lines.Next()
		switch {
		case jsonl.IsTooLong(err):
		case err != nil:
			return
		case bytes.HasPrefix(line, []byte(pingPrefix)):
			if writeLine(conn, string(line)) != nil {
				return
			}
		case bytes.HasPrefix(line, []byte(greetingPrefix)):
			l.handleGreeting(r, line[len(greetingPrefix):])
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
