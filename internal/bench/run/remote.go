package run

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/judge"
	"maelraft/maelstrom/transport"
)

// remote is a cluster that the bench did not start (--cluster). Each of its nodes has a local proxy
// that forwards client requests, so the rest of the bench treats it like a local node. Faults are
// the exception: the remote nodes inject them on request.
type remote struct {
	*process.Cluster
	nodes   []*transport.Remote
	queues  []chan transport.Faults // for each node, the latest faults that it has not been sent
	renewal time.Duration           // interval at which the faults are renewed
	before  []map[string]int        // messages that each node had sent before the test, by type
	injects bool                    // the test has faults of its own
	// kept has, by node, the faults from before the test that hold throughout it.
	kept map[string]transport.Faults
	// missed is called if a node has not accepted its part of a fault since the given time.
	missed func(node string, since time.Time, err error)
}

// reachLimit is how long the bench tries to clear a node's faults, and reachPause is the delay
// between attempts.
const reachLimit, reachPause = 5 * time.Second, 100 * time.Millisecond

// countMessages returns, for each node, the messages that it has sent to other nodes since it
// started, by type. The entry is nil for a node that does not report them.
func (r *remote) countMessages() []map[string]int {
	sent := make([]map[string]int, len(r.nodes))
	for i, n := range r.nodes {
		sent[i] = messagesOf(n)
	}
	return sent
}

// messagesOf reads a node's entry for countMessages from its metrics.
func messagesOf(n *transport.Remote) map[string]int {
	page, status, err := n.Request(context.Background(), http.MethodGet, "/metrics", nil)
	if err != nil || !strings.HasPrefix(status, "200") {
		return nil
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(append(page, '\n')))
	if err != nil {
		return nil
	}
	sent := map[string]int{}
	for _, m := range families[transport.MessagesMetric].GetMetric() {
		for _, label := range m.GetLabel() {
			sent[label.GetValue()] = int(m.GetCounter().GetValue())
		}
	}
	return sent
}

// addMessages sets the inter-node counts in s to the messages sent since r.before was recorded.
func (r *remote) addMessages(s *network.Stats) {
	s.Servers, s.ServersByType = network.Traffic{}, map[string]int{}
	for i, now := range r.countMessages() {
		s.Uncounted = s.Uncounted || now == nil || r.before[i] == nil
		for kind, n := range now {
			if before := r.before[i][kind]; before <= n { // otherwise the node has restarted
				n -= before
			}
			s.ServersByType[kind] += n
			s.Servers.Sent += n
		}
	}
}

// SetWeather queues new network faults for run to send, because the caller must not block. They
// replace any that are still queued.
func (r *remote) SetWeather(w network.Weather) {
	for i, queue := range r.queues {
		select {
		case <-queue:
		default:
		}
		queue <- r.faultsOf(r.nodes[i].Status.Node, w)
	}
}

// start starts sending faults to the nodes. The returned function stops that, and leaves only the
// faults that are kept.
func (r *remote) start(c *process.Cluster, warn func(string)) (end func()) {
	r.Cluster = c
	r.findFaults(warn)
	ctx, cancel := context.WithCancel(context.Background())
	var senders sync.WaitGroup // one for each node, so that a node that hangs delays no other
	for _, n := range r.nodes {
		queue := make(chan transport.Faults, 1)
		r.queues = append(r.queues, queue)
		senders.Go(func() {
			if r.run(ctx, n, queue) {
				r.clearFaults(n, warn)
			}
		})
	}
	return func() {
		cancel()
		senders.Wait()
	}
}

// Nodes clear faults after faultTTL, so that the faults do not outlive a bench that is killed. The
// bench renews them every faultRenewal.
const faultTTL, faultRenewal = 10 * time.Second, 2 * time.Second

// run sends a node its faults and renews them, until ctx is canceled. It reports whether there have
// been any.
func (r *remote) run(ctx context.Context, n *transport.Remote, queue <-chan transport.Faults) bool {
	var now transport.Faults
	disturbed := false
	for ctx.Err() == nil {
		round, cancel := context.WithTimeout(ctx, r.renewal)
		if disturbed {
			begun := time.Now()
			err := sendFaults(round, n, now, queue)
			interrupted := errors.Is(err, context.Canceled) && time.Since(begun) < reachPause
			if err != nil && now.ForMS > 0 && !interrupted {
				r.missed(n.Status.Node, begun, err)
			}
		}
		select {
		case now = <-queue:
			disturbed = true
		case <-round.Done():
		}
		cancel()
	}
	return disturbed
}

// clearFaults ends the faults of a node, except those that are kept.
func (r *remote) clearFaults(n *transport.Remote, warn func(string)) {
	ctx, cancel := context.WithTimeout(context.Background(), reachLimit)
	defer cancel()
	if sendFaults(ctx, n, r.kept[n.Status.Node], nil) != nil {
		warn(fmt.Sprintf("WARN could not clear the faults of %s: they expire within %v",
			n.Status.Node, faultTTL))
	}
}

// sendFaults sends a node its faults. It retries until ctx is canceled or newer faults are queued,
// and then returns the first error.
func sendFaults(
	ctx context.Context, n *transport.Remote, f transport.Faults, newer <-chan transport.Faults,
) error {
	first := n.Cause(ctx, f)
	for err := first; err != nil; err = n.Cause(ctx, f) {
		if len(newer) > 0 || !clock.Sleep(ctx, reachPause) {
			return first
		}
	}
	return nil
}

// faultsOf returns the faults that a node must apply: those that are kept, and the test's own for
// its incoming messages.
func (r *remote) faultsOf(node string, w network.Weather) transport.Faults {
	from := map[string]transport.Fault{}
	for _, n := range r.nodes {
		other := n.Status.Node
		loss, late := w.Link(other, node)
		fault := transport.Fault{Loss: loss, DelayMS: int(late.Milliseconds())}
		if other != node && fault != (transport.Fault{}) {
			from[other] = fault
		}
	}
	all := r.kept[node]
	if len(from) == 0 {
		return all
	}
	for other, fault := range all.From {
		from[other] = combine(from[other], fault)
	}
	all.From, all.ForMS = from, int(faultTTL.Milliseconds())
	return all
}

// missedFaultNote is the name of a judge.MissedFault in the history.
const missedFaultNote = "missed-fault"

// noteMissedFault records a judge.MissedFault that ends now, and warns once for each node.
func (b *bench) noteMissedFault(node string, since time.Time, err error) {
	b.missedMu.Lock()
	defer b.missedMu.Unlock()
	if !slices.ContainsFunc(b.evidence.Missed,
		func(m judge.MissedFault) bool { return m.Node == node }) {
		b.out.Alert(fmt.Sprintf("WARN %s has not injected a fault: %v", node, err))
	}
	m := judge.MissedFault{Node: node, Since: b.recorder.Since(since), Error: err.Error()}
	// A node that has returned during the last pause has not been asked yet.
	m.Until = b.recorder.Note(missedFaultNote, m, nil).Time - reachPause
	b.evidence.Missed = append(b.evidence.Missed, m)
}
