package faults

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
)

const (
	// changeLimits is the timeout of a membership change, in client timeouts. It is long because a
	// new member must catch up first. changeTries limits the attempts per change.
	changeLimits = 5
	changeTries  = 10
	// Every change leaves at least minVoters voters with data and at most maxWitnesses witnesses.
	minVoters    = 1
	maxWitnesses = 1
	// transferShare is the share of moves that are leadership transfers.
	transferShare = 0.1
)

// A move is one action of the membership nemesis, and consists of one or more admin requests.
const (
	moveJoin     = "join"     // a node becomes a learner, and then a voter
	moveLeave    = "leave"    // a voter, learner or witness is removed
	moveReplace  = "replace"  // some voters are replaced in one change
	moveShrink   = "shrink"   // some voters are removed in one change
	moveGrow     = "grow"     // some voters are added in one change
	moveWitness  = "witness"  // a node becomes a witness
	moveTransfer = "transfer" // leadership is transferred
)

// asking is implemented by network.Client and by fakes in tests.
type asking interface {
	Ask(ctx context.Context, dest, kind string, fields map[string]any) (network.Reply, error)
}

// Membership is the nemesis that adds and removes members. All processes keep running; only the
// cluster's configuration changes. It acts as a client with one request at a time. Its k-th move
// depends on the seed and the current configuration. The duration of moves, and so their timing,
// depends on the nodes.
type Membership struct {
	Client   asking
	Nodes    []string
	Seed     uint64
	Interval time.Duration
	First    time.Duration // if not 0, it replaces the drawn time of the first move
	Recorder *history.Recorder
	Limit    time.Duration // how long changes are made
	Patient  time.Duration // the client timeout
	Pause    time.Duration // delay before a retry
	Judge    func(*protocol.Violation)
	known    members.Configuration // from the latest reply
	Calls    []*members.Call       // all requests so far
}

// Run makes moves until the time limit or until ctx is canceled. It does not restore the initial
// configuration.
func (m *Membership) Run(ctx context.Context) {
	gaps := clock.Stream(m.Seed, "nemesis", Members)
	for k := 0; ; k++ {
		gap := clock.Gap(gaps, m.Interval)
		if k == 0 {
			gap = cmp.Or(m.First, gap)
		}
		if m.Recorder.Now()+gap >= m.Limit || !clock.Sleep(ctx, gap) {
			return
		}
		m.move(ctx, k)
	}
}

// move fetches the current configuration and makes the k-th move.
func (m *Membership) move(ctx context.Context, k int) {
	draws := clock.Stream(m.Seed, "nemesis", fmt.Sprint(Members, k))
	targets := shuffled(draws, m.Nodes)
	targets, ok := m.awaitStable(ctx, targets)
	if !ok {
		return
	}
	for kind, steps := drawMove(draws, m.Nodes, m.known); len(steps) > 0; steps = steps[1:] {
		if !m.requestChange(ctx, kind, steps[0], targets) {
			return
		}
	}
}

// awaitStable polls the nodes in turn until one reports a configuration that is not joint. It
// returns the nodes rotated so that this one is first, or false if the test ended.
func (m *Membership) awaitStable(ctx context.Context, targets []string) ([]string, bool) {
	for m.testRunning(ctx) {
		c := &members.Call{Type: members.AdminConfiguration, Asked: targets[0]}
		m.Ask(ctx, c, m.Patient)
		switch {
		case c.Answer == nil:
			targets = append(slices.Clone(targets[1:]), targets[0])
		case len(c.Answer.Outgoing) == 0:
			return targets, true
		}
		clock.Sleep(ctx, m.Pause)
	}
	return targets, false
}

// requestChange requests a change and reports whether it was made. After a temporary error, it
// retries at the next node.
func (m *Membership) requestChange(ctx context.Context, move string, what members.Change, targets []string) bool {
	for try := 0; try < changeTries && m.testRunning(ctx); try++ {
		c := &members.Call{Change: what, Move: move, Asked: targets[try%len(targets)], Target: what.Target(m.known)}
		m.Ask(ctx, c, changeLimits*m.Patient)
		switch {
		case c.Unknown():
			m.awaitStable(ctx, targets)
			return false
		case c.Answer != nil:
			if len(c.Answer.Outgoing) > 0 {
				m.awaitStable(ctx, targets) // the joint change is still in progress
			}
			return true
		case c.Code == members.AdminNotNow, c.Code == members.AdminBusy, c.Code == members.AdminRefused && c.Type == members.AdminPromote:
			clock.Sleep(ctx, m.Pause)
		default:
			return c.Code == members.AdminIsMember && c.Type == members.AdminPromote // the learner was already promoted
		}
	}
	return false
}

// showsChange reports whether a reply proves that the cluster has made a change. That includes one
// whose own request has timed out. Initially all nodes are voters.
func (m *Membership) showsChange(c *members.Call) bool {
	if c.Answer == nil {
		return false
	}
	return c.AsksForChange() || len(members.Without(m.Nodes, c.Answer.Voters)) > 0
}

// testRunning reports whether the test still has time left.
func (m *Membership) testRunning(ctx context.Context) bool {
	return ctx.Err() == nil && m.Recorder.Now() < m.Limit
}

// Ask sends one admin request and records its outcome in c.
func (m *Membership) Ask(ctx context.Context, c *members.Call, limit time.Duration) {
	m.Calls = append(m.Calls, c)
	c.From = m.note("start-", c)
	timed, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	r, err := m.Client.Ask(timed, c.Asked, c.Type, c.Fields())
	var f *protocol.Fault
	switch {
	case err == nil:
		f = c.Interpret(r, m.Nodes)
	case ctx.Err() == nil:
		c.Code = history.Timeout
	default:
		c.Code = history.Stopped
	}
	if c.Answer != nil {
		m.known = *c.Answer
	}
	c.To = m.note("stop-", c)
	if f != nil {
		m.Judge(f.By(c.Asked, r.Line))
	}
}

// note records the start or the end of a change request in the history, and returns the time. It
// does not record queries.
func (m *Membership) note(prefix string, c *members.Call) time.Duration {
	if !c.AsksForChange() {
		return m.Recorder.Now()
	}
	answer := ""
	if prefix == "stop-" {
		answer = c.Outcome()
	}
	return m.Recorder.Note(prefix+Members, struct {
		Move string `json:"move"`
		members.Change
		Asked         string                 `json:"asked"`
		Answer        string                 `json:"answer,omitempty"`
		Configuration *members.Configuration `json:"configuration,omitempty"`
	}{c.Move, c.Change, c.Asked, answer, c.Answer}, nil).Time
}

// drawMove draws one of the possible moves. They are equally likely, except for the leadership
// transfer, which has transferShare. A move leaves at least minVoters voters with data, and removes
// a witness only if it is a moveLeave for that witness.
func drawMove(r *rand.Rand, nodes []string, now members.Configuration) (string, []members.Change) {
	voters, outside := shuffled(r, now.Data()), shuffled(r, members.Without(nodes, now.Voters))
	nonMembers := members.Without(outside, now.Learners)
	leavers := slices.Concat(now.Learners, now.Witnesses)
	if len(voters) > minVoters {
		leavers = append(leavers, voters...)
	}
	kinds := []string{}
	can := func(kind string, possible bool) {
		if possible {
			kinds = append(kinds, kind)
		}
	}
	can(moveJoin, len(outside) > 0)
	can(moveLeave, len(leavers) > 0)
	can(moveReplace, len(outside) > 0)
	can(moveShrink, len(voters) > minVoters)
	can(moveGrow, len(outside) > 0)
	can(moveWitness, len(nonMembers) > 0 && len(now.Witnesses) < maxWitnesses && len(voters) > 1)
	if len(kinds) == 0 {
		return "", nil
	}
	kind := kinds[r.IntN(len(kinds))]
	if r.Float64() < transferShare && len(voters) > 1 {
		kind = moveTransfer
	}
	switch kind {
	case moveJoin:
		return kind, join(outside[0], now)
	case moveLeave:
		return kind, []members.Change{{Type: members.AdminRemove, Node: leavers[r.IntN(len(leavers))]}}
	case moveWitness:
		return kind, []members.Change{{Type: members.AdminAddWitness, Node: nonMembers[0]}}
	case moveTransfer:
		return kind, []members.Change{{Type: members.AdminTransfer, Node: []string{voters[0], ""}[r.IntN(2)]}} // without a node, the leader picks its successor
	}
	return kind, []members.Change{{Type: members.AdminReplace, Voters: members.SortedSet(drawVoters(r, kind, voters, outside), now.Witnesses)}}
}

// join returns the changes that make a node a voter.
func join(id string, now members.Configuration) []members.Change {
	promote := members.Change{Type: members.AdminPromote, Node: id}
	if slices.Contains(now.Learners, id) {
		return []members.Change{promote}
	}
	return []members.Change{{Type: members.AdminAddLearner, Node: id}, promote}
}

// drawVoters draws the new voters for a shrink, grow or replace. Both lists must be shuffled.
func drawVoters(r *rand.Rand, kind string, voters, outside []string) []string {
	switch kind {
	case moveShrink:
		return voters[:minVoters+r.IntN(len(voters)-minVoters)]
	case moveGrow:
		return slices.Concat(voters, outside[:1+r.IntN(len(outside))])
	default:
		k := 1 + r.IntN(min(len(voters), len(outside)))
		return slices.Concat(voters[k:], outside[:k])
	}
}

func shuffled(r *rand.Rand, ids []string) []string {
	out := slices.Clone(ids)
	r.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out
}
