package network

import (
	"bytes"
	"context"
	"io"
	"strconv"
	"time"

	"maelraft/maelstrom/workbench/protocol"
)

// feedBatch is how many bytes of due messages one write to a node may carry.
const feedBatch = 64 << 10

// Feed delivers a node's messages to its stdin until ctx ends. It is the only
// reader of the node's inbox. A node that does not read blocks only this
// goroutine; after a write error the messages are thrown away.
func (rt *Network) Feed(ctx context.Context, id string, ib *inbox, stdin io.Writer) {
	var batch bytes.Buffer
	var batched []*parcel
	broken := false
	for {
		p := ib.poll(ctx)
		if p == nil {
			return
		}
		if rt.drops(id, p) {
			continue
		}
		if !rt.sleepUntil(ctx, p.deadline) {
			ib.push(p) // abandon takes it down
			return
		}
		batch.Reset()
		batched = batched[:0]
		for p != nil {
			batch.Write(encode(p.id, p.message))
			batched = append(batched, p)
			if batch.Len() >= feedBatch {
				break
			}
			p = rt.nextDue(id, ib)
		}
		now := rt.Clock.Now() // a node may answer before the write returns
		if !broken {
			_, err := stdin.Write(batch.Bytes())
			broken = err != nil
		}
		rt.settle(batched, now, broken)
	}
}

// nextDue takes messages that are due already: with them, taking, testing the
// partition and delivering fall into one instant.
func (rt *Network) nextDue(id string, ib *inbox) *parcel {
	for {
		p := ib.pollDue(rt.Clock.Now())
		if p == nil || !rt.drops(id, p) {
			return p
		}
	}
}

// drops says whether the partition in force swallows p, and counts it.
func (rt *Network) drops(id string, p *parcel) bool {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	if !p.server || !rt.weather.Grudge.Cuts(p.message.Src, id) {
		return false
	}
	rt.stats.Dropped++
	rt.Journal.add(p.entry(rt.Clock.Now(), FateDropped))
	return true
}

// settle counts and takes down messages that a node was written at some time, or not.
func (rt *Network) settle(batch []*parcel, now time.Duration, lost bool) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	for _, p := range batch {
		if lost {
			rt.Journal.add(p.entry(now, FateLost))
			continue
		}
		rt.countReceived(p.server)
		rt.logRecv(p.message)
		rt.Journal.add(p.entry(now, FateReceived))
	}
}

// Abandon takes down what is still under way when everything has been stopped.
func (rt *Network) Abandon() {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	for _, ib := range rt.nodes {
		rt.lose(ib, 0)
	}
}

// lose discards all but the oldest keep messages to a node, records them in the journal and returns
// their number. The caller holds mu.
func (rt *Network) lose(ib *inbox, keep int) (lost int) {
	now := rt.Clock.Now()
	for _, p := range ib.trim(keep) {
		rt.Journal.add(p.entry(now, FateLost))
		lost++
	}
	return lost
}

// sleepUntil sleeps until the deadline. Maelstrom cuts the time left to whole
// milliseconds once more, which makes it up to 1 ms early; so do quirks.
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

// encode writes the line that a node gets: the message with Maelstrom's id.
func encode(id int, m protocol.Message) []byte {
	line := make([]byte, 0, len(m.Body)+len(m.Src)+len(m.Dest)+48)
	line = append(line, `{"id":`...)
	line = strconv.AppendInt(line, int64(id), 10)
	line = append(line, `,"src":"`...) // ids are ours or checked: plain ASCII
	line = append(line, m.Src...)
	line = append(line, `","dest":"`...)
	line = append(line, m.Dest...)
	line = append(line, `","body":`...)
	line = append(line, m.Body...)
	return append(line, '}', '\n')
}
