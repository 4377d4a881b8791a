package run

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults"
	"maelraft/maelstrom/transport"
)

// This file has the faults that a user has set with POST /faults before a test.

// findFaults warns about faults that were already active before this test. A test with faults of
// its own keeps them, unless they have a time limit: a node does not tell how much of that is left,
// and they may be those of a bench that was killed.
func (r *remote) findFaults(warn func(string)) {
	r.kept = map[string]transport.Faults{}
	for _, n := range r.nodes {
		f, err := n.Faults(context.Background())
		if err != nil && r.injects {
			warn(fmt.Sprintf("WARN could not read the faults of %s, so this test replaces them: %v",
				n.Status.Node, err))
		}
		if err != nil || reflect.DeepEqual(f, transport.Faults{}) {
			continue
		}
		fate := fmt.Sprintf("clear them with curl -d '{}' %s/faults", n.Address)
		switch {
		case r.injects && f.ForMS > 0:
			r.clearFaults(n, warn)
			fate = "the test has ended them, because they have for_ms"
		case r.injects:
			r.kept[n.Status.Node] = f
			fate = "the test keeps them and adds its own; " + fate
		}
		text, _ := json.Marshal(f)
		warn(fmt.Sprintf("WARN %s has faults from before this test: %s; %s",
			n.Status.Node, text, fate))
	}
}

// maxRemoteDelay is the longest delay that a node accepts.
const maxRemoteDelay = time.Minute

// combine returns the effect of two faults that a message passes in turn, as it does if the sender
// applies one and the receiver the other.
func combine(a, b transport.Fault) transport.Fault {
	larger, smaller := max(a.Loss, b.Loss), min(a.Loss, b.Loss) // so that 0 and 1 stay exact
	return transport.Fault{
		Loss:    larger + (1-larger)*smaller,
		DelayMS: min(a.DelayMS+b.DelayMS, int(maxRemoteDelay.Milliseconds())),
	}
}

// includeKept adds the kept faults to each phase, so that no node is blamed for their effect.
func (r *remote) includeKept(phases []faults.Phase, nodes []string) {
	links := map[[2]string]transport.Fault{}
	add := func(src, dest string, fault transport.Fault) {
		links[[2]string{src, dest}] = combine(links[[2]string{src, dest}], fault)
	}
	for node, f := range r.kept {
		for _, peer := range f.Cut {
			add(node, peer, transport.Fault{Loss: 1})
			add(peer, node, transport.Fault{Loss: 1})
		}
		for peer, fault := range f.From {
			add(peer, node, fault)
		}
		for peer, fault := range f.To {
			add(node, peer, fault)
		}
	}
	w := network.Weather{Links: map[[2]string]network.LinkFault{}}
	for link, fault := range links {
		delay := time.Duration(fault.DelayMS) * time.Millisecond
		w.Links[link] = network.LinkFault{LossShare: fault.Loss, SlowBy: delay}
	}
	for i := range phases {
		phases[i].Include(w, nodes)
	}
}
