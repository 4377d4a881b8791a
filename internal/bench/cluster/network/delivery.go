package network

import (
	"bytes"
	"context"
	"io"
	"strconv"
	"time"

	"maelraft/internal/bench/cluster/protocol"
)

// feedBatch is how many bytes of due messages one write to a node may carry.
const feedBatch = 64 << 10

// Feed writes a node's messages to its stdin until ctx is canceled. It is the only reader of the
// node's inbox. A node that does not read blocks only this goroutine. After a write error, Feed
// discards all further messages.
func (rt *Network) Feed(ctx context.Context, id string, ib *inbox, stdin io.Writer) {
	var batch bytes.Buffer
	var batched []*envelope
	broken, now := false, rt.Clock.Now
	for {
		p := ib.poll(ctx, now)
		if p == nil {
			return
		}
		if rt.drops(id, p) {
			continue
		}
		if !rt.sleepUntil(ctx, p.deadline) {
			ib.push(p) // so that Abandon records it
			return
		}
		batch.Reset()
		batched = batched[:0]
		for p != nil {
			batch.Write(encode(batch.AvailableBuffer(), p.id, p.message))
			batched = append(batched, p)
			if batch.Len() >= feedBatch {
				break
			}
			p = rt.nextDue(id, ib)
		}
		at := now() // a node may answer before the write returns
		if !broken {
			_, err := stdin.Write(batch.Bytes())
			broken = err != nil
		}
		rt.recordDelivery(batched, at, broken)
	}
}

// nextDue returns the next message that is already due and not dropped by a partition, or nil.
func (rt *Network) nextDue(id string, ib *inbox) *envelope {
	for {
		p := ib.pollDue(rt.Clock.Now())
		if p == nil || !rt.drops(id, p) {
			return p
		}
	}
}

// drops reports whether the current partition drops p, and records it if so.
func (rt *Network) drops(id string, p *envelope) bool {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	if !p.server || !rt.weather.Grudge.Cuts(p.message.Src, id) {
		return false
	}
	rt.stats.Dropped++
	rt.Journal.add(p.entry(rt.Clock.Now(), FateDropped))
	return true
}

// recordDelivery records a batch as received at now, or as lost.
func (rt *Network) recordDelivery(batch []*envelope, now time.Duration, lost bool) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	for _, p := range batch {
		if lost {
			reason := LostToStdin
			if rt.weather.Down[p.message.Dest] {
				reason = LostToKill
			}
			rt.Journal.add(p.lostEntry(now, reason))
			continue
		}
		rt.countReceived(p.server)
		rt.logRecv(p.message)
		rt.Journal.add(p.entry(now, FateReceived))
	}
}

// Abandon records the messages that are still in flight as lost. Call it after all nodes have
// stopped.
func (rt *Network) Abandon() {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	for _, ib := range rt.nodes {
		rt.lose(ib, 0, LostToEnd)
	}
}

// lose discards all but the oldest keep messages to a node, records them in the journal and returns
// their number. The caller holds mu.
func (rt *Network) lose(ib *inbox, keep int, reason string) (lost int) {
	now := rt.Clock.Now()
	rt.admitPeers(ib)
	for _, p := range ib.trim(keep) {
		rt.Journal.add(p.lostEntry(now, reason))
		lost++
	}
	return lost
}

// sleepUntil sleeps until the deadline. With Quirks, it truncates the remaining time to whole
// milliseconds as Maelstrom does, and so returns up to 1 ms early.
func (rt *Network) sleepUntil(ctx context.Context, deadline time.Duration) bool {
	left := deadline - rt.Clock.Now()
	if rt.Quirks {
		left = left.Truncate(time.Millisecond)
	}
	if left <= 0 {
		return ctx.Err() == nil
	}
	end := rt.Clock.Now() + left
	ok := rt.Sleep(ctx, left)
	rt.Late.Record(max(rt.Clock.Now()-end, 0))
	return ok
}

// encode appends the line that a node receives, including Maelstrom's message id.
func encode(line []byte, id int, m protocol.Message) []byte {
	line = append(line, `{"id":`...)
	line = strconv.AppendInt(line, int64(id), 10)
	line = append(line, `,"src":"`...) // IDs are generated or validated, so they need no escaping
	line = append(line, m.Src...)
	line = append(line, `","dest":"`...)
	line = append(line, m.Dest...)
	line = append(line, `","body":`...)
	line = append(line, m.Body...)
	return append(line, '}', '\n')
}
