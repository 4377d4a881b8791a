package run

import (
	"context"
	"fmt"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/diagnosis"
)

const (
	// idleRate is the number of messages per second and node above which an idle cluster is
	// suspected of a forwarding loop.
	idleRate = 100
	// idleSample is the period over which that rate is measured.
	idleSample = 250 * time.Millisecond
	// silence is how long the nodes are isolated before the second measurement, and also the length
	// of that measurement.
	silence = time.Second
	// Isolated nodes without a loop keep at least 1/keptShare of their message rate.
	keptShare = 10
)

// findForwardingLoop detects nodes that forward messages that they have already seen, so that the
// messages circulate forever. It runs after all requests have been answered. If the nodes are still
// busy, it cuts all links for a moment: periodic messages continue, whereas a loop dies out.
func (b *bench) findForwardingLoop(ctx context.Context) {
	busy := b.messageRate(ctx, idleSample)
	b.mayLoop = busy > 0
	if busy < idleRate*len(b.spec.Nodes.Names) {
		return
	}
	isolated := network.Grudge{}
	for _, src := range b.spec.Nodes.Names {
		for _, dest := range b.spec.Nodes.Names {
			isolated.Cut(src, dest)
		}
	}
	b.cluster.SetWeather(network.Weather{Grudge: isolated})
	defer b.cluster.SetWeather(network.Weather{})
	clock.Sleep(ctx, silence)
	pauses := len(b.watch.Standstills())
	alone := b.messageRate(ctx, silence)
	if ctx.Err() != nil || len(b.watch.Standstills()) > pauses || alone >= busy/keptShare {
		return
	}
	b.mayLoop = false
	b.recorder.Note(checker.Flood, fmt.Sprintf("%d messages a second between nodes without any client "+
		"requests, and %d after all links were cut", busy, alone), nil)
}

// findSlowLoop detects the loops that findForwardingLoop has to miss: slow nodes send too little to
// be suspected, or work on their backlog for longer than the links are cut. It needs the journal to
// be closed.
func (b *bench) findSlowLoop() {
	if !b.mayLoop || b.remote != nil {
		return
	}
	if loop := diagnosis.DescribeLoop(b.evidence.Dir, b.load.History()); loop != "" {
		b.recorder.Note(checker.Flood, loop, nil)
	}
}

// messageRate measures the messages per second between nodes over a period. IP packets do not
// count, because the traffic of TCP also dies out after a cut, and would look like a loop.
func (b *bench) messageRate(ctx context.Context, span time.Duration) int {
	sent := func() int {
		s := b.cluster.Net.Snapshot()
		return s.Servers.Sent - s.ServersByType[protocol.PacketType]
	}
	before := sent()
	clock.Sleep(ctx, span)
	return int(float64(sent()-before) / span.Seconds())
}
