package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/limits"
	"maelraft/maelstrom/internal/server/mesh"
)

const (
	// serviceBudget limits the bytes of a program's requests that wait for a service. Each counts for
	// its size plus serviceOverhead, so at most 1,024 wait.
	serviceBudget, serviceOverhead = 64 << 20, 64 << 10
	// timestampService is the service without keys.
	timestampService = "lin-tso"
)

var serviceNames = []string{"lin-kv", "seq-kv", "lww-kv", timestampService}

// services provides Maelstrom's services to a program. One lin-kv node beside the program on each
// machine implements them all, so even seq-kv and lww-kv are linearizable.
//
// That node is a member of a second cluster, whose links share the program's port. POST /faults
// does not affect them, just as Maelstrom's partitions do not affect its services.
type services struct {
	*member
	budget  *bounded.Budget
	started chan struct{} // closed when the node runs, or has failed to start
	reason  atomic.Value  // a string that says why the node has stopped

	timestampLock chan struct{}
	timestamp     int64 // the last one that this node knows
}

// newServices returns the services for the configuration of their node.
func newServices(cfg config) *services {
	cfg.linkName += " services" // which --cluster-name cannot contain
	cfg.registry, cfg.log = nil, cfg.log.With("of", "services")
	s := &services{
		member: newMember(cfg), budget: bounded.NewBudget(serviceBudget),
		started:       make(chan struct{}),
		timestampLock: make(chan struct{}, 1), timestamp: -1,
	}
	s.disable(cfg.unusable)
	return s
}

// has reports whether a name is that of a service. The receiver may be nil.
func (s *services) has(name string) bool { return s != nil && slices.Contains(serviceNames, name) }

// run runs the node until the context ends. If it fails, the program goes on without services.
func (s *services) run(ctx context.Context) {
	started := sync.OnceFunc(func() { close(s.started) })
	defer started()
	if s.whyUnavailable() != "" {
		return
	}
	err := s.runNode(ctx, started)
	if ctx.Err() == nil {
		s.disable(err)
	}
}

// disable records why the node does not run, unless the error is nil.
func (s *services) disable(err error) {
	if err == nil {
		return
	}
	s.mesh.Leave()
	s.reason.Store(err.Error())
	s.log.Error("the services are unavailable, and the program goes on; "+
		"see docs/cluster/troubleshooting.md", "error", err)
}

// whyUnavailable returns the error of disable, or the failure of the running node, or "". The
// receiver may be nil.
func (s *services) whyUnavailable() string {
	if s == nil {
		return ""
	}
	if s.backend() != nil {
		return s.probes().Status(context.Background()).DescribeFailure()
	}
	reason, _ := s.reason.Load().(string)
	return reason
}

// finalError returns an error if the node has failed or could not start, once run has returned. The
// receiver may be nil.
func (s *services) finalError() error {
	if reason := s.whyUnavailable(); reason != "" {
		return errors.New("the services were unavailable: " + reason)
	}
	if s != nil && s.failure != nil {
		return servicesError(s.failure)
	}
	return nil
}

// servicesError returns the error of serve for a failure of the services' node.
func servicesError(failure error) error {
	return errors.New("the services: " + failure.Error())
}

// handle serves a request of the program. The reply goes to the stdin of the run that has sent
// the request, because the next one reuses the msg_ids.
func (s *services) handle(ctx context.Context, m jsonl.Message, stdin *bounded.Queue) {
	body := m.Body.Clone()
	send := func(reply backend.Reply) {
		text := backend.WithoutCodeZero(reply).Append(nil, body.Get("msg_id"))
		s.enqueue(stdin, jsonl.AppendMessage(nil, m.Dest, s.name, text), mesh.MaxQueue)
	}
	charge := len(body.Text()) + serviceOverhead
	if !s.budget.TryAcquire(charge) {
		s.limits.Add(limits.Requests, "request refused", "to", m.Dest, "reason", backend.Busy.Text)
		send(backend.Busy)
		return
	}
	go func() {
		defer s.budget.Release(charge)
		ctx, cancel := context.WithTimeout(ctx, s.timeout)
		defer cancel()
		select { // the program may send requests before the services have started
		case <-s.started:
		case <-time.After(s.timeout / 2): // so that it can still answer its own client
		}
		send(s.execute(ctx, m.Dest, body))
	}()
}

func (s *services) execute(ctx context.Context, service string, body jsonl.Object) backend.Reply {
	switch typ := body.Type(); {
	case service == timestampService && typ == "ts":
		return s.nextTimestamp(ctx)
	case service != timestampService && slices.Contains([]string{"read", "write", "cas"}, typ):
		return s.endpoint.Call(ctx, body.With("key", storeKey(service, body.Get("key"))))
	default:
		return backend.Error(official.NotSupported,
			fmt.Sprintf("%s does not know the type %q", service, typ))
	}
}

// storeKey returns a service's key in the store that all services share, or nil for a missing key.
func storeKey(service string, key []byte) []byte {
	if key == nil {
		return nil
	}
	return slices.Concat([]byte(`["`+service+`",`), key, []byte(`]`))
}

// nextTimestamp returns a timestamp greater than all that were issued before the request. The store
// has the last one. If a reply is lost, its timestamp is skipped.
func (s *services) nextTimestamp(ctx context.Context) backend.Reply {
	select {
	case s.timestampLock <- struct{}{}:
		defer func() { <-s.timestampLock }()
	case <-ctx.Done():
		return backend.Busy
	}
	key := storeKey(timestampService, []byte("0"))
	for {
		reply := s.endpoint.Call(ctx, fmt.Appendf(nil,
			`{"type":"cas","key":%s,"from":%d,"to":%d,"create_if_not_exists":true}`,
			key, s.timestamp, s.timestamp+1))
		if !reply.IsError() {
			s.timestamp++
			return backend.OK("ts", fmt.Appendf(nil, `{"ts":%d}`, s.timestamp))
		}
		if reply.Code == official.PreconditionFailed { // another node has issued timestamps
			reply = s.endpoint.Call(ctx, fmt.Appendf(nil, `{"type":"read","key":%s}`, key))
		}
		if reply.IsError() {
			return reply
		}
		s.timestamp, _ = split(reply.Append(nil, nil)).Int("value")
	}
}
