package workbench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"maelraft/maelstrom/transport"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/process"
)

// checkFaults verifies that every node accepts requests to inject faults.
func (r *remote) checkFaults(nemesis string) error {
	for _, n := range r.nodes {
		if err := n.Cause(context.Background(), transport.Faults{}); err != nil {
			return &OptionError{Option: "--nemesis " + nemesis, Why: n.Status.Node + ": " + err.Error()}
		}
	}
	return nil
}

// SetWeather queues new network faults for run to send, because the caller must not block. They
// replace any that are still queued.
func (r *remote) SetWeather(w network.Weather) {
	select {
	case <-r.weather:
	default:
	}
	r.weather <- w
}

// start starts sending faults to the nodes. The returned function stops that and clears all faults.
func (r *remote) start(c *process.Cluster, warn func(string)) (end func()) {
	r.Cluster = c
	r.findFaults(warn)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.run(ctx, warn)
	}()
	return func() {
		cancel()
		<-ended
	}
}

// findFaults warns about faults that were already active before this test.
func (r *remote) findFaults(warn func(string)) {
	for _, n := range r.nodes {
		f, err := n.Faults(context.Background())
		if err == nil && !reflect.DeepEqual(f, transport.Faults{}) {
			text, _ := json.Marshal(f)
			warn(fmt.Sprintf("WARN %s has faults from before this test: %s; clear them with curl -d '{}' %s/faults",
				n.Status.Node, text, n.Address))
		}
	}
}

// Nodes clear faults after faultTTL, so that the faults do not outlive a bench that is killed. The
// bench renews them every faultRenewal.
const faultTTL, faultRenewal = 10 * time.Second, 2 * time.Second

func (r *remote) run(ctx context.Context, warn func(string)) {
	var now network.Weather
	for disturbed := false; ; {
		round, cancel := context.WithTimeout(ctx, r.renewal)
		if disturbed {
			r.inject(round, now)
		}
		select {
		case now = <-r.weather:
			disturbed = true
		case <-round.Done():
		}
		cancel()
		if ctx.Err() != nil {
			if disturbed {
				r.end(warn)
			}
			return
		}
	}
}

// inject sends w to all nodes, and reports those that have missed their part of it.
func (r *remote) inject(ctx context.Context, w network.Weather) {
	begun := time.Now()
	for node, err := range r.sendFaults(ctx, w) {
		if r.faultsOf(node, w).From != nil && !errors.Is(err, context.Canceled) {
			r.missed(node, begun, err)
		}
	}
}

// end clears the faults on all nodes.
func (r *remote) end(warn func(string)) {
	ctx, cancel := context.WithTimeout(context.Background(), reachLimit)
	defer cancel()
	if len(r.sendFaults(ctx, network.Weather{})) > 0 {
		warn(fmt.Sprintf("WARN could not clear the faults of a node: they expire within %v", faultTTL))
	}
}

// sendFaults sends w to all nodes. It returns the errors of those that have not accepted it.
func (r *remote) sendFaults(ctx context.Context, w network.Weather) map[string]error {
	var nodes sync.WaitGroup
	var mu sync.Mutex
	failed := map[string]error{}
	for _, n := range r.nodes {
		nodes.Go(func() {
			if err := r.sendTo(ctx, n, r.faultsOf(n.Status.Node, w)); err != nil {
				mu.Lock()
				defer mu.Unlock()
				failed[n.Status.Node] = err
			}
		})
	}
	nodes.Wait()
	return failed
}

// sendTo sends a node its faults. It retries until ctx is canceled or newer faults are queued, and
// then returns the first error.
func (r *remote) sendTo(ctx context.Context, n *transport.Remote, f transport.Faults) error {
	first := n.Cause(ctx, f)
	for err := first; err != nil; err = n.Cause(ctx, f) {
		if len(r.weather) > 0 || !clock.Sleep(ctx, reachPause) {
			return first
		}
	}
	return nil
}

// faultsOf returns the faults that a node must apply to its incoming messages.
func (r *remote) faultsOf(node string, w network.Weather) (f transport.Faults) {
	for _, n := range r.nodes {
		other := n.Status.Node
		loss, late := w.Link(other, node)
		if fault := (transport.Fault{Loss: loss, DelayMS: int(late.Milliseconds())}); other != node && fault != (transport.Fault{}) {
			if f.From == nil {
				f = transport.Faults{From: map[string]transport.Fault{}, ForMS: int(faultTTL.Milliseconds())}
			}
			f.From[other] = fault
		}
	}
	return f
}
