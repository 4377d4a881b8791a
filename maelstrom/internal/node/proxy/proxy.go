// Package proxy forwards a client's request to a member and relays the reply. A witness, or a node
// that is not a member, has no state to serve from. proxied.go has the member's side.
//
// A member that does not answer may be partitioned away, so the proxy hedges: it sends a further
// attempt to another member. That is safe for the service's requests, since a read changes nothing
// and sessions execute a write once. An operator's change has no session, and a second execution
// could undo a later change, so it is sent again only if no earlier attempt can have an effect.
//
// Only a session's answer speaks for all attempts. The proxy relays any other definite error only
// if every attempt has ended, and none with an unknown outcome. That includes an error of the
// service's Decode, which may have accepted another attempt.
//
// What the proxy knows of the members may be stale, and only replies correct it. So it may delay an
// attempt, but must not prevent one in request after request.
//
// The proxy knows members by their IDs. A node that takes the name of a removed one counts its runs
// from the beginning, and must not be taken for that one.
package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/request"
	"maelraft/raft"
)

const (
	// RunShift puts the number of the node's run into the numbers of its attempts, so that they
	// exceed those of all earlier runs.
	RunShift = 40
	// A further attempt follows after hedgeRoundTrips round trips, but no sooner than 1/HedgeParts
	// of the timeout. Large attempts slow each other down, so they get only hedgePartsLarge.
	hedgeRoundTrips, HedgeParts, hedgePartsLarge = 3, 8, 2
	// However long the round trips are, they leave time for hedgePartsSlow attempts.
	hedgePartsSlow = 4
	// A round trip counts for at most 1/roundTripParts of the timeout.
	roundTripParts = 3
	// tinyRequest is the size in bytes up to which hedging costs too little to depend on the load.
	tinyRequest = 512
	// MaxFetches is how many large replies the proxy fetches at a time.
	MaxFetches = 4
	// MaxForwardedDepth leaves room for an envelope and a Message around a request.
	MaxForwardedDepth = jsonl.MaxDepth - 2
)

// Node is the node in which a Proxy or a Member runs. It names other nodes by their IDs.
type Node interface {
	Status() raft.Status
	// Run returns the number of the node's run, or 0 until that is durable.
	Run() uint64
	// Nodes returns the members and the nodes known at the start.
	Nodes(*raft.Status) []raft.NodeID
	// IsPeer reports whether the node may send to another one.
	IsPeer(id string) bool
	// Send sends a message as JSON. False means that it has certainly not left.
	Send(id string, message any) bool
	// NewRequest classifies a client's request.
	NewRequest(backend.Request) *request.Request
	// Serve executes a request without forwarding it, and calls done exactly once.
	Serve(r *request.Request, done func(request.Outcome))
}

// Proxy forwards the requests that its node cannot serve.
type Proxy struct {
	node      Node
	drops     *drops.Counter
	nextFetch *bounded.Budget // admits one request at a time, fairly by size, to wait for fetches
	fetches   chan struct{}   // holds a token for each large reply that is being fetched

	mu        sync.Mutex
	requests  map[*proxiedRequest]bool
	attempts  map[uint64]attempt // those without a reply, by number
	sent      uint64             // numbers the attempts of this run
	runs      map[string]uint64  // the runs of members by ID, as they have reported them
	leader    string             // the node that last acted as the leader
	preferred string             // a new leader, or the node that last answered
	expired   map[string]uint64  // by ID: the value of sent when a request last expired there
	latency   time.Duration      // how long members usually take to answer; zero until one has
	seen      raft.Index         // the highest index that a member is known to have applied
	closed    bool
}

// proxiedRequest is a request that waits for a member's reply.
type proxiedRequest struct {
	*request.Request
	done    func(request.Outcome)
	timer   *time.Timer
	first   string          // the member that was asked first
	tried   map[string]bool // the members asked in this round
	open    map[uint64]bool // attempts without a reply; true if a member may serve it
	unknown bool            // an attempt has ended with an unknown outcome
	refusal *backend.Reply  // the last definite error that concerns only its member
	// rejection is a definite error that concerns the request. No further attempt follows it.
	rejection *backend.Reply

	// If the reply is large, the request waits for room in Proxy.fetches.
	cancelFetch context.CancelFunc // nil unless a member has reported a large reply
	fetching    bool
}

type attempt struct {
	*proxiedRequest
	member string
	run    uint64
	sentAt time.Time
}

// mayTakeEffect reports whether a member may have executed the request, or may still do so.
func (r *proxiedRequest) mayTakeEffect() bool {
	for _, mayBeServed := range r.open {
		if mayBeServed {
			return true
		}
	}
	return r.unknown
}

// New returns the proxy of a node.
func New(n Node, counter *drops.Counter) *Proxy {
	return &Proxy{
		node:      n,
		drops:     counter,
		nextFetch: bounded.NewBudget(bounded.Small),
		fetches:   make(chan struct{}, MaxFetches),
		requests:  map[*proxiedRequest]bool{},
		attempts:  map[uint64]attempt{},
		expired:   map[string]uint64{},
		runs:      map[string]uint64{},
		sent:      FirstAttemptNumber(time.Now()),
	}
}

// FirstAttemptNumber returns the number after which a process starts counting its attempts. A node
// that has lost its data is in its first run again. If it reused numbers after a restart,
// a reply to the old process could answer a new request, and members would drop new attempts as
// duplicates. The start therefore follows the wall clock, by 10,000 per second. It stays in the
// lower half of a run's range, and wraps around after 636 days.
func FirstAttemptNumber(now time.Time) uint64 {
	return uint64(now.UnixMicro()/100) % (1 << (RunShift - 1))
}

// InFlight returns the number of requests that wait for a member.
func (p *Proxy) InFlight() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.requests)
}

// PreferLeader prefers a leader once. Its messages may come through a relay, which attempts do not
// use, so they must not keep displacing a member that answers.
func (p *Proxy) PreferLeader(leader string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if leader != p.leader {
		p.leader = leader
		p.prefer(leader)
	}
}

// prefer makes a member the first to be tried, and restores the usual order of the others.
func (p *Proxy) prefer(member string) {
	p.preferred = member
	clear(p.expired)
}

// LatestSeen returns the highest index known to be applied, here or at a member. A request that
// arrives now can only get a higher one.
func (p *Proxy) LatestSeen(appliedHere raft.Index) raft.Index {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(p.seen, appliedHere)
}

// Forward has a member serve a request. It does not block.
func (p *Proxy) Forward(from *request.Request, done func(request.Outcome)) {
	if err := jsonl.Validate(from.Body.Text(), MaxForwardedDepth); err != nil {
		done(request.Rejected(official.MalformedRequest, "not executed: "+err.Error()))
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		done(request.Outcome{Reply: request.ShuttingDown})
		return
	}
	r := &proxiedRequest{
		Request: from, done: done, tried: map[string]bool{}, open: map[uint64]bool{},
		unknown: from.MayBeExecuted,
	}
	p.requests[r] = true
	r.timer = time.AfterFunc(0, func() { p.ifPending(r, func() { p.tryNext(r, true) }) })
}

func (p *Proxy) ifPending(r *proxiedRequest, do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.requests[r] {
		do()
	}
}

// tryNext sends an attempt to a member that has not been tried, and sets the timer for the next
// one. When all have been tried, it begins a new round only if newRound allows it.
func (p *Proxy) tryNext(r *proxiedRequest, newRound bool) {
	left := r.TimeLeft()
	if left <= 0 {
		p.expire(r)
		return
	}
	if r.cancelFetch != nil && !r.fetching {
		r.timer.Reset(left)
		return
	}
	status := p.node.Status()
	if !p.tryAnyMember(r, status) && newRound {
		clear(r.tried)
		p.tryAnyMember(r, status)
	}
	r.timer.Reset(min(left, p.hedgeDelay(r, status)))
}

// tryAnyMember tries the probable leader first, then the members of the last known configuration,
// which may be outdated, then all other nodes. It reports whether it has sent an attempt.
func (p *Proxy) tryAnyMember(r *proxiedRequest, status raft.Status) bool {
	candidates := []string{p.preferred}
	var others []string
	for _, id := range p.node.Nodes(&status) {
		config := &status.Configuration
		if config.Member(id) && !config.Witness(id) {
			candidates = append(candidates, string(id))
		} else {
			others = append(others, string(id))
		}
	}
	// A request may have time for only one attempt. While requests expire, the nodes therefore take
	// turns at being asked first.
	candidates = append(candidates, others...)
	slices.SortStableFunc(candidates, func(a, b string) int {
		return cmp.Compare(p.expired[a], p.expired[b])
	})
	for _, id := range candidates {
		if p.node.IsPeer(id) && !r.tried[id] && p.send(r, id, status) {
			return true
		}
	}
	return false
}

func (p *Proxy) hedgeDelay(r *proxiedRequest, status raft.Status) time.Duration {
	size := len(r.Body.Text())
	delay := r.Timeout / HedgeParts
	switch {
	case r.fetching || size > bounded.Small:
		delay = r.Timeout / hedgePartsLarge
	case size > tinyRequest: // when all replies are slow, more attempts would only add load
		delay = max(delay, 2*p.latency)
	}
	delay = max(delay, min(hedgeRoundTrips*p.roundTrip(r, status), r.Timeout/hedgePartsSlow))
	return min(delay, r.Timeout/hedgePartsLarge)
}

// roundTrip bounds Raft's estimate, which a removed node may have no Raft messages to correct.
func (p *Proxy) roundTrip(r *proxiedRequest, status raft.Status) time.Duration {
	trip := min(status.RoundTrip.Mean, r.Timeout/roundTripParts)
	if p.latency > 0 { // every answer has taken a round trip
		trip = min(trip, p.latency)
	}
	return trip
}

// send sends an attempt, unless there is no time for a reply or a further attempt is not safe.
func (p *Proxy) send(r *proxiedRequest, member string, status raft.Status) bool {
	timeout := r.TimeLeft() - p.roundTrip(r, status)
	if timeout <= 0 || r.rejection != nil {
		return false
	}
	if !r.IsIdempotent() && r.mayTakeEffect() {
		return false
	}
	if p.node.Run() == 0 {
		return false // the next start could reuse the attempt's number
	}
	p.sent++
	number := p.node.Run()<<RunShift + p.sent
	run := p.runs[member]
	sent := p.node.Send(member, Message{
		Type: Type, Number: number, Run: run, Timeout: timeout.Microseconds(),
		Small: !r.fetching, Seen: r.Seen, Client: r.Client,
		Body: r.Body.With("msg_id", strconv.AppendInt(nil, r.ID, 10)),
	})
	if sent {
		r.first = cmp.Or(r.first, member)
		r.tried[member] = true
		r.open[number] = run != 0
		p.attempts[number] = attempt{r, member, run, time.Now()}
	}
	return sent
}

// Receive handles a member's reply to an attempt.
func (p *Proxy) Receive(from string, message jsonl.Object) error {
	f := jsonl.Fields{Object: message}
	number := f.Uint("number")
	run := f.Uint("life")
	applied := raft.Index(f.Uint("applied"))
	if f.Err != nil {
		return f.Err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	a, isOpen := p.attempts[number]
	if !isOpen || a.member != from {
		p.drops.Add(drops.UnexpectedReply, "src", from, "type", TypeOK)
		return nil
	}
	r := a.proxiedRequest
	delete(p.attempts, number)
	delete(r.open, number)
	p.seen = max(p.seen, applied)
	// A member that has lost its data counts its runs anew, so the number can also fall.
	if run > p.runs[from] || a.run == p.runs[from] {
		p.runs[from] = run
	}

	err := p.endAttempt(a, run, message)
	if p.requests[r] && r.rejection != nil && !r.mayTakeEffect() {
		p.finish(r, r.unsettled())
	}
	return err
}

// endAttempt acts on the reply that a run of its member has given to an attempt.
func (p *Proxy) endAttempt(a attempt, run uint64, message jsonl.Object) error {
	r := a.proxiedRequest
	from := a.member
	size, isLarge := message.Int("large")
	switch {
	case run != a.run:
		// This run has not served the attempt, but the one it was meant for may have.
		r.unknown = r.unknown || a.run != 0
		p.resend(r, from)
	case message.IsTrue("forgotten") && !r.mayTakeEffect():
		// This was the only attempt, and it was not executed: only its Seen was too old.
		p.resend(r, from)
	case isLarge:
		p.prefer(from)
		p.fetchWhenAdmitted(r, int(size))
	case message.Get("body") == nil: // that node does not serve either
		p.tryNext(r, false)
	default:
		took := time.Since(a.sentAt)
		p.latency = cmp.Or(p.latency, took)
		p.latency += (took - p.latency) / 8
		return p.handleReply(r, from, message)
	}
	return nil
}

// resend repeats an attempt. Seen advances only if no attempt with the old value may take effect.
func (p *Proxy) resend(r *proxiedRequest, member string) {
	if !r.mayTakeEffect() {
		r.Seen = max(r.Seen, p.seen)
	}
	p.send(r, member, p.node.Status())
}

// handleReply acts on a member's reply that has a body.
func (p *Proxy) handleReply(r *proxiedRequest, member string, message jsonl.Object) error {
	f := jsonl.Fields{Object: message}
	body := f.Nested("body")
	if err := checkReply(r.Request, body); err != nil {
		r.unknown = true
		return err
	}
	reply := backend.ParseReply(body)
	reply.Chosen = message.IsTrue("chosen")
	switch o := (request.Outcome{Reply: reply, Final: message.IsTrue("final")}); {
	case reply.Code == official.Crash && !reply.Chosen:
		r.unknown = true
	case reply.Code == official.TemporarilyUnavailable, reply.Code == official.NotSupported:
		// These concern only that member, which may run an older version of the service.
		r.refusal = &reply
		p.tryNext(r, false)
	case r.IsSettledBy(o):
		p.prefer(member)
		p.finish(r, o)
	default:
		p.prefer(member)
		if r.rejection != nil && r.rejection.Code != reply.Code {
			r.unknown = true // the proxy cannot tell which of the two is true
		}
		r.rejection = &reply
	}
	return nil
}

func checkReply(r *request.Request, reply jsonl.Object) error {
	if id, ok := reply.Int("in_reply_to"); !ok || id != r.ID {
		return errors.New("the reply is for another request")
	}
	if typ := reply.Type(); typ != "error" && typ != r.Type+"_ok" {
		return fmt.Errorf("the reply to %q has the type %q", r.Type, jsonl.Excerpt([]byte(typ)))
	}
	return nil
}

// fetchWhenAdmitted asks again for a large reply once there is room for it. Otherwise a client
// could fill the link from a member with a few small requests.
func (p *Proxy) fetchWhenAdmitted(r *proxiedRequest, size int) {
	if r.cancelFetch != nil { // several members may report the size
		return
	}
	var ctx context.Context
	ctx, r.cancelFetch = context.WithCancel(context.Background())
	go func() {
		if !p.admitFetch(ctx, min(max(size, bounded.Small), backend.MaxRequest)) {
			return
		}
		defer func() { <-p.fetches }()
		p.ifPending(r, func() {
			r.fetching = true
			clear(r.tried)
			p.tryNext(r, true)
		})
		<-ctx.Done()
	}()
}

// admitFetch adds a token to p.fetches, and reports whether that happened before the context ended.
func (p *Proxy) admitFetch(ctx context.Context, size int) bool {
	if !p.nextFetch.Acquire(ctx, size) {
		return false
	}
	defer p.nextFetch.Release(size)
	select {
	case p.fetches <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// expire answers a request whose time is up.
func (p *Proxy) expire(r *proxiedRequest) {
	// Only the first member has had all of the time.
	p.expired[r.first] = p.sent
	p.finish(r, r.unsettled())
}

// unsettled returns the outcome of a request that no attempt has settled.
func (r *proxiedRequest) unsettled() request.Outcome {
	switch {
	case r.IsReadOnly():
		if r.refusal != nil && r.refusal.Chosen {
			return request.Outcome{Reply: *r.refusal}
		}
	case r.mayTakeEffect():
		return request.Rejected(official.Crash,
			"the outcome is unknown: a member may have executed the request, or may still")
	case r.rejection != nil:
		return request.Outcome{Reply: *r.rejection}
	case r.refusal != nil:
		return request.Outcome{Reply: *r.refusal}
	}
	return request.Rejected(official.TemporarilyUnavailable,
		"not executed: no member served the request in time")
}

func (p *Proxy) finish(r *proxiedRequest, o request.Outcome) {
	r.timer.Stop()
	if r.cancelFetch != nil {
		r.cancelFetch()
	}
	delete(p.requests, r)
	for number := range r.open {
		delete(p.attempts, number)
	}
	r.done(o)
}

// Close answers all pending requests, and rejects later ones.
func (p *Proxy) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for r := range p.requests {
		p.expire(r)
	}
}
