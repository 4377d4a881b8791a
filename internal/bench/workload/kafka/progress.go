package kafka

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// catchUpTime is how long final polls wait for messages that a node lacks, as in Maelstrom.
	catchUpTime = 10 * time.Second
	// roundTimeout limits the pause and the polls of one round of that wait.
	roundTimeout = finalPollGap + 5*time.Second
)

// progress tells the final polls what to wait for, and for how long. It is safe for concurrent use.
// A nil progress, as in an operation that no Workload has created, knows no messages.
type progress struct {
	mu        sync.Mutex
	highest   offsets              // the highest offset that any client has seen, by key
	deadlines map[string]time.Time // by node, when the wait for it ends
}

// observe records offsets that a send or a poll has returned.
func (p *progress) observe(seen offsets) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, offset := range seen {
		p.highest[key] = max(p.highest[key], offset)
	}
}

// awaits reports whether a client at the position next must poll its node again. Only a node that
// has caught up in time gets a new deadline for other keys, so a faulty node costs catchUpTime
// once.
func (p *progress) awaits(node string, next offsets) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	deadline, isWaiting := p.deadlines[node]
	if isWaiting && !time.Now().Before(deadline) {
		return false
	}
	if !p.isAheadOf(next) {
		delete(p.deadlines, node)
		return false
	}
	if !isWaiting {
		p.deadlines[node] = time.Now().Add(catchUpTime)
	}
	return true
}

func (p *progress) isAheadOf(next offsets) bool {
	for key, from := range next {
		if highest, isKnown := p.highest[key]; isKnown && highest >= from {
			return true
		}
	}
	return false
}

// newRound returns a context with its own timeout. That of the operation is shorter than
// catchUpTime, and would blame the node for the client's pauses. The round still ends with ctx if
// the test is stopped before that timeout.
func newRound(ctx context.Context) (context.Context, func()) {
	round, cancel := context.WithTimeout(context.WithoutCancel(ctx), roundTimeout)
	detach := context.AfterFunc(ctx, func() {
		if !errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
			cancel()
		}
	})
	return round, func() {
		detach()
		cancel()
	}
}
