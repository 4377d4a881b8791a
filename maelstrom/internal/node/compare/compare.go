// Package compare finds out whether the members of a cluster have the same state. The leader asks
// each for the hash of its state after the last entry in the leader's log. The request travels
// ahead of later entries, so no member has passed that one, and all reach it without a new write.
//
// compare.go collects the hashes, judge.go draws the conclusion, and build.go identifies the
// program. Package node carries the messages.
package compare

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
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

	// minInterval is the shortest time between two comparisons that nobody has asked for. After a
	// hash, a node also rests for restFactor times as long as that took, which keeps the cost at
	// 0.5 % of one core.
	minInterval = 5 * time.Second
	restFactor  = 200
)

// ErrNotLeader is the result of Compare at any other node.
var ErrNotLeader = errors.New("this node is not the leader")

// Request asks a member for the hash of its state.
type Request struct {
	Index uint64 `json:"index"`
	// Thorough is set in the rounds that follow a difference. They rule out three harmless
	// causes: the member names its Build, checks that one state gives one hash, and leaves out the
	// stored replies up to After, which an earlier build may have written.
	Thorough bool   `json:"thorough,omitempty"`
	After    uint64 `json:"after,omitempty"`
	// Captures is how often the member captures its state for that check; see MaxCaptures.
	Captures int `json:"captures,omitempty"`
}

// Answer is a member's reply to a Request.
type Answer struct {
	Hash  string `json:"hash,omitempty"`
	Error string `json:"error,omitempty"` // why there is no hash
	// Unstable says that the member has got different bytes for one state, and gives no hash.
	Unstable bool `json:"unstable,omitempty"`
	// Late says that another request may succeed: the member has passed Index, or has restored a
	// snapshot beyond After.
	Late     bool          `json:"late,omitempty"`
	Restored uint64        `json:"restored,omitempty"` // see driver.StateHash
	Took     time.Duration `json:"took_ns,omitempty"`
	Build    string        `json:"build,omitempty"`
}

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
	self    string // the node's ID
	log     *slog.Logger
	running chan struct{} // holds a token during a comparison

	mu        sync.Mutex
	last      *backend.Comparison // nil if there is none, or another leader has begun a later one
	lastAt    time.Time
	restUntil time.Time
}

// New returns the Comparer of the node with an ID.
func New(cluster Cluster, self string, log *slog.Logger) *Comparer {
	return &Comparer{cluster: cluster, self: self, log: log, running: make(chan struct{}, 1)}
}

// Run compares the members regularly while the node leads, until the context ends.
func (c *Comparer) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(minInterval):
		}
		switch _, members, leads := c.cluster.Lead(); {
		case len(members) < 2:
			c.Forget() // it is about former members
		case leads && c.isRested():
			_, _ = c.Compare(ctx) // it fails only at the end of the leadership or of the context
		}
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
	r, err := c.round(ctx, Request{})
	captures := min(captureTime/max(r.slowest(), 1), MaxCaptures)
	thorough := Request{Thorough: true, Captures: int(captures)}
	for range 2 { // a difference must show twice
		if err == nil && !r.agrees() {
			thorough.After = max(thorough.After, r.restored())
			r, err = c.round(ctx, thorough)
		}
	}
	if err != nil {
		return nil, err
	}
	result := r.judge()
	c.record(result)
	return result, nil
}

// round collects the answers at one index. It tries a later one if the request was too late.
func (c *Comparer) round(ctx context.Context, request Request) (r round, err error) {
	for range attempts {
		if r, err = c.collect(ctx, request); err != nil || !r.hasLateAnswer() {
			break
		}
		if request.Thorough {
			request.After = max(request.After, r.restored())
		}
	}
	return r, err
}

// collect asks all members once, and waits for their answers.
func (c *Comparer) collect(ctx context.Context, request Request) (round, error) {
	last, members, leads := c.cluster.Lead()
	if !leads {
		return round{}, ErrNotLeader
	}
	request.Index = last
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r, answers := round{Request: request}, make(chan memberAnswer, len(members))
	for _, m := range members {
		r.answers = append(r.answers, memberAnswer{m, Answer{Error: "no answer in time"}})
		c.cluster.Ask(ctx, m.ID, request, func(a Answer) { answers <- memberAnswer{m, a} })
	}
	var timeout <-chan time.Time // it starts with this node's answer, which shows the state's size
	if !slices.ContainsFunc(members, func(m backend.Member) bool { return m.ID == c.self }) {
		timeout = time.After(2 * ReachTimeout) // the leader is being removed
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

// Forget drops the last result, as when another leader has begun a later comparison.
func (c *Comparer) Forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = nil
}
