// Package compare finds out whether the members of a cluster have the same state. The leader asks
// each for the hash of its state after the last entry in the leader's log. The request travels
// ahead of later entries, so no member has passed that one, and all reach it without a new write.
//
// compare.go collects the hashes, judge.go draws the conclusion, outvoted.go decides which members
// refuse clients, regular.go when the leader compares by itself, and build.go identifies the
// program. Package node carries the messages.
package compare

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/maelstrom/internal/backend"
)

const (
	// ReachTimeout is how long a member has to reach the entry. One that is further behind is
	// not compared.
	ReachTimeout = 3 * time.Second
	// slowestMember is how many times longer than the leader a member may take to hash its state.
	slowestMember = 5
	// attempts limits the requests for one round, which is repeated if it reaches a member late.
	attempts = 3

	// A Snapshot that follows the order of a small map often gives the same bytes twice. So a
	// thorough round takes as many captures as fit into captureTime, from 2 to MaxCaptures.
	MaxCaptures = 64
	captureTime = 50 * time.Millisecond
)

// ErrNotLeader is the result of Compare at any other node.
var ErrNotLeader = errors.New("this node is not the leader")

// Cluster is what a Comparer needs from its node.
type Cluster interface {
	// Lead returns the last index of the log, and the members that have a state, sorted by name.
	// ok is false unless the node leads.
	Lead() (last uint64, members []backend.Member, ok bool)
	// Ask sends a request to the member with an ID, which may be this node. It does not block. It
	// calls done at most once, and need not do so after the context has ended.
	Ask(ctx context.Context, id string, r Request, done func(Answer))
}

// Comparer runs the comparisons of one node, and keeps the last result.
type Comparer struct {
	cluster Cluster
	self    string        // the node's ID
	timeout time.Duration // of clients
	log     *slog.Logger
	running chan struct{} // holds a token during a comparison
	regular regular       // guarded by that token

	mu        sync.Mutex
	last      *backend.Comparison // nil if there is none, or after YieldTo
	lastAt    time.Time
	restUntil time.Time
	rulings   []Ruling // of the last comparison that this node has led
	ruledAt   uint64   // the index of the last ruling on this node

	outvoted atomic.Bool
}

// New returns the Comparer of the node with an ID.
func New(cluster Cluster, self string, clientTimeout time.Duration, log *slog.Logger) *Comparer {
	return &Comparer{
		cluster: cluster, self: self, timeout: clientTimeout, log: log,
		running: make(chan struct{}, 1),
	}
}

// Compare implements backend.Comparer.
func (c *Comparer) Compare(ctx context.Context) (*backend.Comparison, error) {
	select {
	case c.running <- struct{}{}:
		defer func() { <-c.running }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	r, err := c.round(ctx, Request{}, everyMember)
	if err != nil {
		return nil, err
	}
	return c.conclude(ctx, r)
}

// conclude looks closer if the hashes of the first round differ, and records the result.
func (c *Comparer) conclude(ctx context.Context, r round) (_ *backend.Comparison, err error) {
	captures := min(min(captureTime, c.budget())/max(r.slowest(), 1), MaxCaptures)
	thorough := Request{Thorough: true, Captures: int(captures)}
	for range 2 { // a difference must show twice
		if err == nil && !r.agrees() {
			thorough.After = max(thorough.After, r.restored())
			r, err = c.round(ctx, thorough, everyMember)
		}
	}
	if err != nil {
		return nil, err
	}
	result := r.judge()
	c.record(result)
	c.announce(ctx, r)
	return result, nil
}

// everyMember stands in place of the ID of the only member to ask.
const everyMember = ""

// round collects the answers at one index. It tries a later one if the request was too late.
func (c *Comparer) round(ctx context.Context, request Request, only string) (r round, err error) {
	for range attempts {
		if r, err = c.collect(ctx, request, only); err != nil || !r.hasLateAnswer() {
			break
		}
		if request.Thorough {
			request.After = max(request.After, r.restored())
		}
	}
	return r, err
}

// collect asks the members once, and waits for their answers.
func (c *Comparer) collect(ctx context.Context, request Request, only string) (round, error) {
	last, members, leads := c.cluster.Lead()
	if !leads {
		return round{}, ErrNotLeader
	}
	if only != everyMember {
		members = slices.DeleteFunc(members, func(m backend.Member) bool { return m.ID != only })
	}
	request.Index = last
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r, answers := round{Request: request}, make(chan memberAnswer, len(members))
	if request.Poll {
		request.Index = 0
	}
	for _, m := range members {
		r.answers = append(r.answers, memberAnswer{m, Answer{Error: "no answer in time"}})
		c.cluster.Ask(ctx, m.ID, request, func(a Answer) { answers <- memberAnswer{m, a} })
	}
	var timeout <-chan time.Time // it starts with this node's answer, which shows the state's size
	if !slices.ContainsFunc(members, func(m backend.Member) bool { return m.ID == c.self }) {
		// The leader is not asked, or is being removed.
		timeout = time.After(2*ReachTimeout + slowestMember*c.regular.lastTook)
	}
	defer func() { c.Rest(r.slowest()) }()
	for range members {
		select {
		case a := <-answers:
			r.answers[slices.Index(members, a.Member)] = a
			if a.ID == c.self {
				timeout = time.After(ReachTimeout + time.Second + slowestMember*a.Took)
			}
		case <-timeout:
			return r, nil
		case <-ctx.Done():
			return round{}, ctx.Err()
		}
	}
	return r, nil
}

// record keeps a result, and logs the start and the end of a certain or possible difference.
func (c *Comparer) record(result *backend.Comparison) {
	c.mu.Lock()
	before := c.last
	c.last, c.lastAt = result, time.Now()
	c.mu.Unlock()

	warn := func(text string, members []string) {
		c.log.Warn(text, "members", members, "index", result.Index, "remedy", result.Remedy())
	}
	switch differ, mayDiffer := result.With(backend.Differs), result.MayDiffer(); {
	case len(differ) > 0:
		if !slices.Equal(differ, before.With(backend.Differs)) {
			warn("the states of the members differ", differ)
		}
	case len(mayDiffer) > 0:
		if !slices.Equal(mayDiffer, before.MayDiffer()) {
			warn("the states of the members may differ", mayDiffer)
		}
	case result.Verdict == backend.Same && len(before.MayDiffer()) > 0:
		c.log.Warn("the states of the members are the same again", "index", result.Index)
	}
}

// Last returns the result of this node's last comparison, or nil.
func (c *Comparer) Last() *backend.Comparison {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		return nil
	}
	last := *c.last
	last.Age = time.Since(c.lastAt).Milliseconds()
	return &last
}

// YieldTo drops the last result at a request of another leader. A difference stays until that
// leader's result replaces it, because it may decline to compare.
func (c *Comparer) YieldTo(r Request) {
	isHarmless := len(c.Last().MayDiffer()) == 0
	if r.Thorough || r.Concluded || (isHarmless && !r.Poll) {
		c.forget()
	}
}

func (c *Comparer) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = nil
	c.rulings = nil
}
