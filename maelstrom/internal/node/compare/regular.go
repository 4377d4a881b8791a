package compare

import (
	"context"
	"fmt"
	"slices"
	"time"

	"maelraft/maelstrom/internal/backend"
)

// The leader also compares by itself. All members then capture at the same moment, so it does so
// only if that fails no request. It polls the members, which calls no state machine, and times a
// capture at one of them first, because the state may have grown since the last.

const (
	// minInterval is the shortest time between two regular comparisons. After a hash, a node also
	// rests for restFactor times as long as that took, which keeps the cost of a round at 0.5 % of
	// one core.
	minInterval = 5 * time.Second
	restFactor  = 200
	// backOff is the factor by which the pause between attempts at an unchanged state grows.
	backOff = 4

	// budgetShare is the part of the clients' timeout for which a capture may block all members.
	budgetShare = 10
	// trialShare is the part for which it may block one, to find out whether it has become faster.
	// Only a snapshot, a backup or a requested comparison times a slower one again.
	trialShare = 2
)

// regular is what the leader remembers between its regular comparisons.
type regular struct {
	trials   int           // see timeCapture
	lastTook time.Duration // the longest time of a hash in the last poll

	subject string // the index and the processes of the last attempt
	retryAt time.Time
	pause   time.Duration
}

// admit reports whether an attempt may begin. One that has left out a member is repeated, since
// the cause may pass, but ever more rarely while the state and the processes stay the same.
func (r *regular) admit(poll round) bool {
	subject := fmt.Sprint(poll.Index)
	r.lastTook = 0
	for _, a := range poll.answers {
		subject += fmt.Sprint(" ", a.Run)
		r.lastTook = max(r.lastTook, a.LastTook)
	}
	switch {
	case subject != r.subject:
		r.subject, r.pause = subject, minInterval
	case time.Now().Before(r.retryAt):
		return false
	}
	r.retryAt, r.pause = time.Now().Add(r.pause), backOff*r.pause
	return true
}

func (c *Comparer) budget() time.Duration { return c.timeout / budgetShare }

// Run compares the members regularly while the node leads, until the context ends.
func (c *Comparer) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(minInterval):
		}
		if _, members, _ := c.cluster.Lead(); len(members) < 2 {
			c.forget()           // it is about former members
			c.setOutvoted(false) // and no other will follow
		} else if poll, err := c.poll(ctx, everyMember); err == nil {
			c.dropRestarted(poll)
			c.compareIfDue(ctx, poll)
		}
	}
}

func (c *Comparer) poll(ctx context.Context, only string) (round, error) {
	c.mu.Lock()
	concluded := c.last != nil && c.last.Verdict != backend.Unknown
	request := Request{Poll: true, Concluded: concluded, Rulings: c.rulings}
	c.mu.Unlock()
	return c.collect(ctx, request, only)
}

// dropRestarted drops the verdicts on processes that have ended.
func (c *Comparer) dropRestarted(poll round) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = c.last.WithoutRestarted(func(m backend.Compared) bool {
		return poll.has(func(a memberAnswer) bool { return a.ID == m.ID && a.Run > m.Run })
	})
}

// compareIfDue compares the members, or records why it does not. Its rounds fail only at the end of
// the leadership or of the context.
func (c *Comparer) compareIfDue(ctx context.Context, poll round) {
	select {
	case c.running <- struct{}{}:
		defer func() { <-c.running }()
	default:
		return
	}
	if !isDue(c.Last(), poll) {
		return
	}
	if reason := c.obstacle(poll); reason != "" {
		c.decline(poll, reason)
		return
	}
	if !c.isRested() || !c.regular.admit(poll) || !c.timeCapture(ctx, poll) {
		return
	}
	switch r, err := c.round(ctx, Request{}, everyMember); {
	case err != nil:
	case !r.agrees() && r.has(c.isTooSlowToRepeat):
		c.decline(r, "the hashes are unequal, perhaps only by the encoding, and a closer look "+
			"would block requests")
	default:
		_, _ = c.conclude(ctx, r)
	}
}

// isDue reports whether a comparison could say more than the last one, which may be nil.
func isDue(last *backend.Comparison, poll round) bool {
	switch {
	case poll.has(func(a memberAnswer) bool { return a.Busy }):
		return false
	case last == nil:
		return true
	case last.Age < minInterval.Milliseconds():
		return false
	case last.Index != poll.Index:
		return true
	}
	return poll.has(func(a memberAnswer) bool {
		if a.Error != "" {
			return false
		}
		hasHash := func(m backend.Compared) bool { return m.ID == a.ID && m.Hash != "" }
		return !slices.ContainsFunc(last.Members, hasHash)
	})
}

// obstacle returns why no member should capture its state, or "".
func (c *Comparer) obstacle(poll round) string {
	for _, a := range poll.answers {
		switch {
		case a.Unstable:
			return unstableReason
		case a.Blocked > c.timeout/trialShare:
			return slowReason(a.Blocked)
		}
	}
	canHash := func(a memberAnswer) bool { return a.ID != c.self && a.Error == "" }
	if !poll.has(canHash) {
		return "the other members are unreachable"
	}
	return ""
}

func slowReason(blocked time.Duration) string {
	return fmt.Sprintf("a snapshot blocks requests for %v", blocked.Round(time.Millisecond))
}

// timeCapture has one member hash its state, and reports whether all may. It takes the followers in
// turn, because one may be unable to.
func (c *Comparer) timeCapture(ctx context.Context, poll round) bool {
	if !poll.has(func(a memberAnswer) bool { return a.MayBlock }) {
		return true
	}
	followers := slices.DeleteFunc(slices.Clone(poll.answers), func(a memberAnswer) bool {
		return !a.MayBlock || a.ID == c.self
	})
	member := c.self
	c.regular.trials++
	if len(followers) > 0 {
		member = followers[c.regular.trials%len(followers)].ID
	}
	trial, err := c.round(ctx, Request{}, member)
	if err != nil || len(trial.answers) == 0 {
		return false
	}
	a := trial.answers[0]
	if a.Blocked > c.budget() {
		c.decline(poll, slowReason(a.Blocked))
		return false
	}
	return a.Hash != "" || a.Error == SnapshotFails
}

// isTooSlowToRepeat reports whether a thorough round would block a member for too long.
func (c *Comparer) isTooSlowToRepeat(a memberAnswer) bool {
	if a.Exclusive {
		return a.Took > c.budget()
	}
	return a.Blocked > c.budget()
}

// decline records that the members of a round are not compared. A known difference stays.
func (c *Comparer) decline(r round, reason string) {
	if len(c.Last().MayDiffer()) > 0 {
		return
	}
	result := &backend.Comparison{Index: r.Index, Verdict: backend.Unknown}
	for _, a := range r.answers {
		result.Members = append(result.Members, backend.Compared{
			Name: a.Name, ID: a.ID, Run: a.Run, Verdict: backend.Unknown, Reason: reason,
		})
	}
	c.record(result)
}

// Rest delays the next regular comparison for a hash that has taken some time. Every member does
// so, or each election would start a comparison.
func (c *Comparer) Rest(took time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if until := time.Now().Add(restFactor * took); until.After(c.restUntil) {
		c.restUntil = until
	}
}

func (c *Comparer) isRested() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !time.Now().Before(c.restUntil)
}
