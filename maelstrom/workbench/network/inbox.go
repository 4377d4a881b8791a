package network

import (
	"cmp"
	"container/heap"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/maelstrom/workbench/protocol"
)

// parcel is a message on its way to a node.
type parcel struct {
	id       int
	message  protocol.Message
	server   bool // from a node
	sent     time.Duration
	deadline time.Duration
	seq      uint64
}

// parcelCost is about what a message costs beside its text, in bytes.
const parcelCost = 200

func (p *parcel) cost() int64 { return int64(len(p.message.Body)) + parcelCost }

// entry is the parcel's line in the journal.
func (p *parcel) entry(at time.Duration, f fate) journalEntry {
	return journalEntry{id: p.id, message: p.message, sent: p.sent, at: at, fate: f}
}

// inbox is a node's queue by deadline, first come first served among equals.
type inbox struct {
	waiting *atomic.Int64 // bytes on their way to any node

	mu    sync.Mutex
	queue parcels
	seq   uint64
	wake  chan struct{} // holds one token if something was pushed
}

func newInbox(waiting *atomic.Int64) *inbox {
	return &inbox{waiting: waiting, wake: make(chan struct{}, 1)}
}

func (ib *inbox) push(p *parcel) {
	ib.mu.Lock()
	p.seq = ib.seq
	ib.seq++
	heap.Push(&ib.queue, p)
	ib.waiting.Add(p.cost())
	ib.mu.Unlock()
	select {
	case ib.wake <- struct{}{}:
	default:
	}
}

// poll takes the head, due or not, and waits if there is none; nil means that
// ctx ended.
func (ib *inbox) poll(ctx context.Context) *parcel {
	for {
		ib.mu.Lock()
		if len(ib.queue) > 0 {
			p := ib.pop()
			ib.mu.Unlock()
			return p
		}
		ib.mu.Unlock()
		select {
		case <-ib.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// pollDue takes the head if it is due.
func (ib *inbox) pollDue(now time.Duration) *parcel {
	ib.mu.Lock()
	defer ib.mu.Unlock()
	if len(ib.queue) == 0 || ib.queue[0].deadline > now {
		return nil
	}
	return ib.pop()
}

// size returns how many messages wait.
func (ib *inbox) size() int {
	ib.mu.Lock()
	defer ib.mu.Unlock()
	return len(ib.queue)
}

// trim keeps the messages that were sent first, up to a number, and returns the others.
func (ib *inbox) trim(keep int) (removed []*parcel) {
	ib.mu.Lock()
	defer ib.mu.Unlock()
	if len(ib.queue) <= keep {
		return nil
	}
	slices.SortFunc(ib.queue, func(a, b *parcel) int { return cmp.Compare(a.id, b.id) })
	ib.queue, removed = slices.Clone(ib.queue[:keep]), ib.queue[keep:]
	heap.Init(&ib.queue)
	for _, p := range removed {
		ib.waiting.Add(-p.cost())
	}
	return removed
}

// pop takes the head. The caller holds mu.
func (ib *inbox) pop() *parcel {
	p := heap.Pop(&ib.queue).(*parcel)
	ib.waiting.Add(-p.cost())
	return p
}

// busiest returns who has sent most of what waits, and how many bytes that is.
func (ib *inbox) busiest() (src string, bytes int64) {
	ib.mu.Lock()
	defer ib.mu.Unlock()
	by := map[string]int64{}
	for _, p := range ib.queue {
		if by[p.message.Src] += p.cost(); by[p.message.Src] > bytes {
			src, bytes = p.message.Src, by[p.message.Src]
		}
	}
	return src, bytes
}

type parcels []*parcel

func (q parcels) Len() int { return len(q) }

func (q parcels) Less(i, j int) bool {
	if q[i].deadline != q[j].deadline {
		return q[i].deadline < q[j].deadline
	}
	return q[i].seq < q[j].seq
}

func (q parcels) Swap(i, j int) { q[i], q[j] = q[j], q[i] }

func (q *parcels) Push(x any) { *q = append(*q, x.(*parcel)) }

func (q *parcels) Pop() any {
	old := *q
	last := old[len(old)-1]
	old[len(old)-1] = nil
	*q = old[:len(old)-1]
	return last
}
