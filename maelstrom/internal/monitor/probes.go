package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/httpapi"
)

// statusTimeout is how long the node may take to report its status.
const statusTimeout = 500 * time.Millisecond

// Probes tell whether a node is alive, and whether it is ready.
type Probes struct {
	// Name is the node's name.
	Name string
	// IsUp reports whether the node takes requests.
	IsUp func() bool
	// IsStopping reports whether the node has begun to shut down.
	IsStopping func() bool
	// Conflict returns an error if the node seems to have started a second cluster. It may be nil.
	Conflict func() error
	// Call submits a request, and waits for the reply until the context ends. It is nil for a
	// program of --bin, which an unknown request might crash.
	Call func(ctx context.Context, request []byte) backend.Reply
}

// Register adds /livez and /readyz to a server's routes.
func (p Probes) Register(routes *http.ServeMux) {
	routes.Handle("GET /livez", probe("alive", p.checkAlive))
	routes.Handle("GET /readyz", probe("ready", p.checkReady))
}

func probe(success string, check func(context.Context) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := check(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, success)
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
func (p Probes) Status(ctx context.Context) (s NodeStatus) {
	_ = json.Unmarshal(p.StatusText(ctx), &s)
	return s
}

// checkAlive fails only if the node says that it needs a restart. A restart does not help a node
// that is loading its data, or waits for its peers.
func (p Probes) checkAlive(ctx context.Context) error {
	if p.Status(ctx).Failed {
		return errors.New("the node has failed and needs a restart: its log says why")
	}
	return nil
}

// checkReady succeeds if the node is a member that can serve a linearizable read, which takes a
// leader with a quorum and an up-to-date state machine. A program may know no harmless request, so
// it only has to be running.
func (p Probes) checkReady(ctx context.Context) error {
	if p.IsStopping() {
		return errors.New("the node is shutting down")
	}
	if !p.IsUp() {
		return errors.New("the node is not running yet")
	}
	if p.Conflict != nil {
		if err := p.Conflict(); err != nil {
			return err
		}
	}
	if p.Call == nil {
		return nil
	}
	if err := p.checkMembership(ctx); err != nil {
		return err
	}
	reply := p.Call(ctx, []byte(`{"type":"`+backend.TypeBarrier+`"}`))
	if reply.Code == official.NotSupported { // a transport.Own that serves only lin-kv's requests
		reply = p.Call(ctx, []byte(`{"type":"read","key":"ready"}`))
	}
	if !httpapi.IsServed(reply) {
		return errors.New("a read fails: " + reply.Text)
	}
	return nil
}

// checkMembership fails unless the node's status shows that the cluster can count on it.
func (p Probes) checkMembership(ctx context.Context) error {
	reply := p.requestStatus(ctx)
	if reply.Code == official.NotSupported { // a transport.Own without a membership
		return nil
	}
	if reply.IsError() {
		return errors.New("the node does not report its status: " + reply.Text)
	}
	var s NodeStatus
	if err := json.Unmarshal(reply.Append(nil, nil), &s); err != nil {
		return fmt.Errorf("the node's status is malformed: %w", err)
	}
	return s.checkMember(p.Name)
}
