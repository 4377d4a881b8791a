package httpapi

import (
	"io"
	"slices"
	"sync"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/maelstrom/internal/backend"
)

// minRate is the pace, in bytes per second, at which the largest request takes BodyTimeout.
const minRate = backend.MaxRequest / int(BodyTimeout/time.Second)

// pace aborts a transfer that holds memory for too long. A transfer has BodyTimeout for each
// megabyte. While more than half of the memory is in use, it must also reach minRate in each second.
type pace struct {
	budget *bounded.Budget
	abort  func()

	mu             sync.Mutex
	timer          *time.Timer
	started, next  time.Time // next is that of the next check, or zero between transfers
	bytes, checked int       // so far, and at the last check
}

func (e *Endpoint) newPace(abort func()) *pace { return &pace{budget: e.Budget, abort: abort} }

func (p *pace) start() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.started, p.bytes, p.checked = time.Now(), 0, 0
	p.schedule(p.started)
}

func (p *pace) schedule(now time.Time) {
	p.next = now.Add(time.Second)
	if p.timer == nil {
		p.timer = time.AfterFunc(time.Second, p.check)
	} else {
		p.timer.Reset(time.Second)
	}
}

// add records progress.
func (p *pace) add(bytes int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bytes += bytes
}

// stop ends a transfer. Once it has returned, abort is not called.
func (p *pace) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next = time.Time{}
	p.timer.Stop()
}

func (p *pace) check() {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if p.next.IsZero() || now.Before(p.next) { // the timer was for an earlier transfer
		return
	}
	overdue := now.Sub(p.started) >= time.Duration(1+p.bytes/backend.MaxRequest)*BodyTimeout
	blocksOthers := p.bytes-p.checked < minRate && p.budget.Buffered() > bounded.MaxBuffered/2
	if overdue || blocksOthers {
		p.abort()
		return
	}
	p.checked = p.bytes
	p.schedule(now)
}

// write writes a text as one transfer.
func (p *pace) write(w io.Writer, text []byte) error {
	p.start()
	defer p.stop()
	for part := range slices.Chunk(text, minRate) {
		if _, err := w.Write(part); err != nil {
			return err
		}
		p.add(len(part))
	}
	return nil
}
