package main

import (
	"context"
	"time"

	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/network"
)

// maxHeld is how many delayed messages may be in flight. Further ones are dropped, because a
// filter must not block.
const maxHeld = 1 << 16

// slowDown delays all messages between a node and its peers until ctx is canceled. The extra delay
// grows to slowDelay within ramp. It never shrinks, so one queue keeps the messages in order.
//
// The messages wait outside the receiver's inbox, where they would block those of other nodes.
func slowDown(ctx context.Context, net *network.Network, node string, ramp time.Duration) {
	type held struct {
		packet *network.Packet
		due    time.Time
	}
	queue, start := make(chan held, maxHeld), time.Now()
	net.SetFilter(func(p *network.Packet) network.Action {
		if p.Src != node && p.Dest != node {
			return network.Pass
		}
		select {
		case queue <- held{p, time.Now().Add(latency + extraDelay(time.Since(start), ramp))}:
			return network.Hold
		default:
			return network.Drop
		}
	})
	for {
		select {
		case h := <-queue:
			clock.Sleep(ctx, time.Until(h.due))
			net.Deliver(h.packet)
		case <-ctx.Done():
			return
		}
	}
}

// extraDelay returns the delay of a node that has been slow for the elapsed time.
func extraDelay(elapsed, ramp time.Duration) time.Duration {
	if elapsed >= ramp {
		return slowDelay
	}
	return time.Duration(float64(slowDelay) * float64(elapsed) / float64(ramp))
}
