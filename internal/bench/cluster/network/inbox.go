package network

import (
	"cmp"
	"container/heap"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/internal/bench/cluster/protocol"
)

// envelope is a message in flight to a node.
type envelope struct {
	id       int
	message  protocol.Message
	server   bool // from a node
	sent     time.Duration
	deadline time.Duration
	// heldUntil is when the extra delay of a slow node ends. Until then the message blocks
	// no other.
	heldUntil time.Duration
	seq       uint64
}

// envelopeCost approximates the memory of a message apart from its body, in bytes.
const envelopeCost = 200

func (p *envelope) cost() int64 { return int64(len(p.message.Body)) + envelopeCost }

// entry returns the journal entry for the message.
func (p *envelope) entry(at time.Duration, f fate) journalEntry {
	return journalEntry{id: p.id, message: p.message, sent: p.sent, at: at, fate: f}
}

// lostEntry returns the journal entry for the message if it is lost.
func (p *envelope) lostEntry(at time.Duration, reason string) journalEntry {
	e := p.entry(at, FateLost)
	e.lostTo = reason
	return e
}

// inbox is a node's queue of messages, ordered by deadline and then by arrival.
type inbox struct {
	waiting *atomic.Int64 // bytes in flight to all nodes; shared by all inboxes

	// The network's lock guards these. See HoldPeers.
	holdsPeers bool
	early      []*envelope

	mu    sync.Mutex
	queue envelopes
	seq   uint64
	wake  chan struct{} // holds one token if something was pushed
}

func newInbox(waiting *atomic.Int64) *inbox {
	return &inbox{waiting: waiting, wake: make(chan struct{}, 1)}
}

func (ib *inbox) push(p *envelope) {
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

// poll removes the first message, even if it is not due yet. It blocks while the inbox is empty or
// that message is held, and returns nil if ctx is canceled.
func (ib *inbox) poll(ctx context.Context, now func() time.Duration) *envelope {
	for {
		p, held := ib.pollReleased(now)
		if p != nil {
			return p
		}
		var released <-chan time.Time
		if held > 0 {
			released = time.After(held)
		}
		select {
		case <-ib.wake:
		case <-released:
		case <-ctx.Done():
			return nil
		}
	}
}

// pollReleased removes the first message, or returns how much longer it is held.
func (ib *inbox) pollReleased(now func() time.Duration) (p *envelope, held time.Duration) {
	ib.mu.Lock()
	defer ib.mu.Unlock()
	if len(ib.queue) == 0 {
		return nil, 0
	}
	if until := ib.queue[0].heldUntil; until > 0 {
		if held = until - now(); held > 0 {
			return nil, held
		}
	}
	return ib.pop(), 0
}

// pollDue removes the first message if it is due, and otherwise returns nil.
func (ib *inbox) pollDue(now time.Duration) *envelope {
	ib.mu.Lock()
	defer ib.mu.Unlock()
	if len(ib.queue) == 0 || ib.queue[0].deadline > now {
		return nil
	}
	return ib.pop()
}

// size returns the number of queued messages.
func (ib *inbox) size() int {
	ib.mu.Lock()
	defer ib.mu.Unlock()
	return len(ib.queue)
}

// trim keeps the messages that were sent first, up to a number, and returns the others.
func (ib *inbox) trim(keep int) (removed []*envelope) {
	ib.mu.Lock()
	defer ib.mu.Unlock()
	if len(ib.queue) <= keep {
		return nil
	}
	slices.SortFunc(ib.queue, func(a, b *envelope) int { return cmp.Compare(a.id, b.id) })
	ib.queue, removed = slices.Clone(ib.queue[:keep]), ib.queue[keep:]
	heap.Init(&ib.queue)
	for _, p := range removed {
		ib.waiting.Add(-p.cost())
	}
	return removed
}

// pop removes the first message. The caller holds mu.
func (ib *inbox) pop() *envelope {
	p := heap.Pop(&ib.queue).(*envelope)
	ib.waiting.Add(-p.cost())
	return p
}

// busiest returns the sender with the most queued bytes, and that number of bytes.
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

type envelopes []*envelope

func (q envelopes) Len() int { return len(q) }

func (q envelopes) Less(i, j int) bool {
	if q[i].deadline != q[j].deadline {
		return q[i].deadline < q[j].deadline
	}
	return q[i].seq < q[j].seq
}

func (q envelopes) Swap(i, j int) { q[i], q[j] = q[j], q[i] }

func (q *envelopes) Push(x any) { *q = append(*q, x.(*envelope)) }

func (q *envelopes) Pop() any {
	old := *q
	last := old[len(old)-1]
	old[len(old)-1] = nil
	*q = old[:len(old)-1]
	return last
}
