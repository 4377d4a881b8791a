package monitor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
)

const (
	// statusTimeout is how long the node may take to report its status.
	statusTimeout = 500 * time.Millisecond
	// servingTimeout limits CheckServing, since a client timeout of minutes would delay an alert.
	servingTimeout = 10 * time.Second
)

// Probes tell whether a node is alive, and whether it is ready.
type Probes struct {
	// Name is the node's name.
	Name string
	// IsUp reports whether the node takes requests.
	IsUp func() bool
	// IsStopping reports whether the node has begun to shut down.
	IsStopping func() bool
	// IsJoining reports whether the node has been admitted, and not been promoted. It may be nil.
	IsJoining func() bool
	// Conflict returns an error if the node knows that it must not serve. It may be nil.
	Conflict func() error
	// Certificate returns an error if clients must reject the node's certificate. It may be nil.
	Certificate func() error
	// Call submits a request, and waits for the reply until the context ends. It is nil for a
	// program of --bin, which an unknown request might crash.
	Call func(ctx context.Context, request []byte) backend.Reply
	// TakeUnserved reports whether a request, also one of Call, has not been served since it was
	// last called. It must be set if Call is.
	TakeUnserved func() bool

	// hidesData leaves out the texts that come from the service's code, which may quote its data.
	hidesData bool
}

// Register adds /livez and /readyz to a server's routes.
func (p Probes) Register(routes *http.ServeMux) {
	routes.Handle("GET /livez", p.handler(Probes.alive))
	routes.Handle("GET /readyz", p.handler(Probes.ready))
}

func (p Probes) handler(check func(Probes, context.Context) (string, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		p := p
		if sockets.BrowserHeader(r) != "" { // the guard against foreign pages exempts the probes
			p.hidesData = true
		}
		if r.ContentLength == 0 { // a body may never arrive
			httpapi.MarkBusy(r)
		}
		// The server's write timeout has begun with the request, but a check may take the whole
		// client timeout. An expired deadline cannot be extended, so it is cleared first.
		response := http.NewResponseController(w)
		_ = response.SetWriteDeadline(time.Time{})
		reply, err := check(p, r.Context())
		_ = response.SetWriteDeadline(time.Now().Add(writeTimeout))
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, reply)
	}
}

// StatusText returns the node's status_ok, or nil if there is none in time.
func (p Probes) StatusText(ctx context.Context) []byte {
	if p.Call == nil {
		return nil
	}
	reply := p.requestStatus(ctx)
	if reply.IsError() {
		return nil
	}
	return reply.Append(nil, nil)
}

func (p Probes) requestStatus(ctx context.Context) backend.Reply {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	return p.Call(ctx, []byte(`{"type":"`+backend.TypeStatus+`"}`))
}

// Status returns the node's status. It is empty if there is none in time.
func (p Probes) Status(ctx context.Context) (s backend.Status) {
	_ = json.Unmarshal(p.StatusText(ctx), &s)
	return p.visible(s)
}

// CheckAlive fails only if the node has left the cluster until its process is replaced. The error
// says whether that is enough. A restart does not help a node that is loading its data or waits for
// its peers, or whose disk hangs or is full: that node continues by itself when the disk does, and
// a new process would have to get past the same disk.
func (p Probes) CheckAlive(ctx context.Context) error { return checkFailure(p.Status(ctx)) }

// alive is CheckAlive with a reply, which names a call of the service that hangs. That does not
// fail the probe, because the call may only be slow, and a restart would repeat it.
func (p Probes) alive(ctx context.Context) (string, error) {
	s, reply := p.Status(ctx), "alive"
	if hang := s.DescribeHang(); hang != "" {
		reply += "\nwarning: " + hang
	}
	return reply, checkFailure(s)
}

func (p Probes) ready(ctx context.Context) (string, error) {
	if err := p.checkReady(ctx); err != nil {
		return "", err
	}
	return p.readyText(ctx), nil
}

// readyText is the reply of a node that is ready. It names a disk or a service that takes no
// snapshot. That does not fail the probe, because the node serves, and its peers may do no better.
func (p Probes) readyText(ctx context.Context) string {
	switch s := p.Status(ctx); {
	case s.Disk != nil:
		return "ready\nwarning: " + s.Disk.String()
	case s.SnapshotError != "":
		return "ready\nwarning: " + s.SnapshotError
	}
	return "ready"
}

// CheckServing is /readyz for a scrape. A node without a leader fails at once, as in the command
// status, where the probe's read would wait for an election.
//
// It reads only after a request has not been served, and then until a read succeeds. A read for each
// scrape would keep a healthy node from ever being idle, which it must be to measure its state.
func (p Probes) CheckServing(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, servingTimeout)
	defer cancel()
	if err := p.checkCondition(ctx); err != nil || p.Call == nil {
		return err
	}
	if !p.Status(ctx).HasLeader {
		return errors.New("no leader")
	}
	if !p.TakeUnserved() {
		return nil
	}
	return p.checkRead(ctx)
}

// checkReady succeeds if the node is a member that can serve a linearizable read, which takes a
// leader with a quorum and an up-to-date state machine. A program may know no harmless request, so
// it only has to be running.
func (p Probes) checkReady(ctx context.Context) error {
	if err := p.checkCondition(ctx); err != nil || p.Call == nil {
		return err
	}
	return p.checkRead(ctx)
}

// checkCondition fails if the node knows, without asking its peers, that it does not serve.
func (p Probes) checkCondition(ctx context.Context) error {
	if p.IsStopping() {
		return errors.New("the node is shutting down")
	}
	if p.Conflict != nil {
		if err := p.Conflict(); err != nil {
			return err
		}
	}
	if !p.IsUp() {
		return errors.New("the node is not running yet")
	}
	if p.Certificate != nil {
		if err := p.Certificate(); err != nil {
			return err
		}
	}
	if p.Call == nil {
		return nil
	}
	return p.checkStatus(ctx)
}

func (p Probes) checkRead(ctx context.Context) error {
	reply := p.Call(ctx, []byte(`{"type":"`+backend.TypeBarrier+`"}`))
	if !reply.IsServed() {
		return p.explainFailedRead(ctx, reply)
	}
	return nil
}

// explainFailedRead asks for the status again, because the read may have waited for the disk.
func (p Probes) explainFailedRead(ctx context.Context, reply backend.Reply) error {
	if p.hidesData && reply.Code == official.Crash { // the node may have failed during the read
		reply.Text = "error 13"
	}
	if disk := p.Status(ctx).Disk; disk != nil {
		return fmt.Errorf("%s; a read fails: %s", disk, reply.Text)
	}
	return errors.New("a read fails: " + reply.Text)
}

// checkStatus fails unless the node's status shows that the cluster can count on it.
func (p Probes) checkStatus(ctx context.Context) error {
	reply := p.requestStatus(ctx)
	if reply.IsError() {
		return errors.New("the node does not report its status: " + reply.Text)
	}
	var s backend.Status
	if err := json.Unmarshal(reply.Append(nil, nil), &s); err != nil {
		return fmt.Errorf("the node's status is malformed: %w", err)
	}
	if s.Disk.Suspends() && !s.Failed {
		return errors.New(s.Disk.String())
	}
	if s.Hung != "" && !s.Failed {
		return errors.New(s.DescribeHang())
	}
	if s.Outvoted && !s.Failed {
		return errors.New(backend.OutvotedText)
	}
	isJoining := p.IsJoining != nil && p.IsJoining()
	return cmp.Or(checkFailure(p.visible(s)), checkMember(s, p.Name, isJoining))
}
