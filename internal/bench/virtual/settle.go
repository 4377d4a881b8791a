package virtual

import (
	"fmt"
	"slices"
)

// The bounds of the calm phase, in election timeouts.
const (
	// stallBound is how long a cluster with a leader may go without progress.
	stallBound = 30
	// electionBound is longer, because a correct Raft loses each election with some probability.
	electionBound = 100
	// hastyBound replaces both for Calm.Hasty.
	hastyBound = 10
	// idleTime is how long a leader must remain the leader without requests. After the loss of an
	// established leader, it is watchTime, so that a rare loss shows again.
	idleTime, watchTime = 2, 10
	// maxGrowth limits a timeout that adapts or backs off. A later timer stands for none.
	maxGrowth = 64
)

const (
	// maxLeaders is the number of leaders in one calm phase that makes a finding. The faults before
	// the phase can depose two, and a node may transfer its leadership to a better one.
	maxLeaders = 6
	// maxCalmActions ends a phase without a verdict.
	maxCalmActions = 200_000
	// repeatLead is how long before a timer an outdated request arrives, in microseconds.
	repeatLead = 1000
)

// Why a calm phase is skipped.
const (
	skippedMembers = "the members changed, so the bench cannot know a majority"
	skippedTimeout = "the bench saw no node campaign on a timer, so it has no election timeout " +
		"to count in"
)

// calmRun is a calm phase that a cluster has played.
type calmRun struct {
	plan   Calm
	from   int // the number of actions before it
	result CalmResult
	stall  *Finding
}

// settler plays a calm phase. The majority must elect a leader, catch up with it, serve the
// requests, catch up again, and keep its leader. It must catch up before the first request, because
// a new entry would hide that lost ones are never sent again.
type settler struct {
	*view
	Calm       // its Timeout grows with the timers of the nodes
	from   int // the number of actions before the phase
	seen   int // the number of messages that have been read
	net    soundNetwork
	client calmClient

	graceUntil int64 // for a leader from before the phase
	progressAt int64
	leaders    []*tenure
	idleSince  int64 // the time of the last reply, or of the leader's establishment
	heardAt    map[string]int64
}

// tenure is a reign in the calm phase.
type tenure struct {
	*reign
	// isEstablished reports that all followers have had its log.
	isEstablished bool
}

// Settle plays a calm phase, which ends the cluster. Check then reports a stall as a finding.
func (c *Cluster) Settle(calm Calm) error {
	if err := calm.validate(c.nodes); err != nil {
		return err
	}
	c.calm = &calmRun{plan: calm, from: len(c.actions)}
	// Raft needs timing for progress (§5.6): a correct follower whose clock is fast enough times
	// out between two heartbeats. So the drift ends with the other faults.
	c.drift = c.drift.endedAt(c.now)
	s := &settler{
		view: newView(c), Calm: calm, from: len(c.actions), seen: len(c.messages),
		client: calmClient{todo: calm.Requests}, heardAt: map[string]int64{},
		graceUntil: c.now + calm.Timeout, progressAt: c.now,
	}
	for _, node := range s.Running {
		s.heardAt[node] = c.now
	}
	for !c.Crashed() {
		a, isOver := s.step(c.calm)
		if isOver {
			break
		}
		if _, err := c.Do(a); err != nil {
			return err
		}
		s.observe(a)
	}
	return nil
}

// step returns the next action, or records the end of the phase in run.
func (s *settler) step(run *calmRun) (a Action, isOver bool) {
	leader := s.leader()
	a = s.next(leader)
	bound := s.bound(leader)
	switch {
	case s.changesMembers:
		run.result.Skipped = skippedMembers
	case s.Timeout == 0:
		run.result = CalmResult{Skipped: skippedTimeout, Inconclusive: true}
	case s.isSettled(leader, a.At):
		run.result.Passed = true
	case len(s.leaders) >= maxLeaders, a.At > maxTime,
		// The figures of a stall would take a message in flight for an unanswered one.
		a.At > s.progressAt+bound*s.Timeout && s.net.isQuiet():
		run.stall, run.result = s.judge(leader, bound)
	case len(s.cluster.actions)-s.from >= maxCalmActions:
		run.result = CalmResult{Inconclusive: true, Skipped: fmt.Sprintf(
			"the nodes had neither finished nor stalled after %d actions", maxCalmActions)}
	default:
		return a, false
	}
	return a, true
}

// bound returns how many election timeouts the cluster may go without progress.
func (s *settler) bound(leader *tenure) int64 {
	switch {
	case s.Hasty:
		return hastyBound
	case leader == nil:
		return electionBound
	}
	return stallBound
}

// leader returns the current leader or nil, and records how far it has come.
func (s *settler) leader() *tenure {
	r := s.current(s.Running, s.from)
	if r == nil {
		return nil
	}
	if len(s.leaders) == 0 || s.leaders[len(s.leaders)-1].reign != r {
		s.leaders = append(s.leaders, &tenure{reign: r})
		s.client.attempts = 0
		s.progress()
	}
	t := s.leaders[len(s.leaders)-1]
	if !t.isEstablished && s.hasCaughtUp(t) {
		t.isEstablished, s.idleSince = true, s.cluster.now
		s.progress()
	}
	return t
}

func (s *settler) hasCaughtUp(t *tenure) bool {
	return s.net.isQuiet() && t.laggard(s.Running) == ""
}

// isSettled reports whether the nodes have done everything, if nothing happens before a time.
func (s *settler) isSettled(leader *tenure, next int64) bool {
	if leader == nil || !leader.isEstablished || !s.client.isDone() || !s.hasCaughtUp(leader) {
		return false
	}
	var timeouts int64
	earlier := s.leaders[:len(s.leaders)-1]
	if slices.ContainsFunc(earlier, func(t *tenure) bool { return t.isEstablished }) {
		timeouts = watchTime
	} else if s.Idle {
		timeouts = idleTime
	}
	return next >= s.idleSince+timeouts*s.Timeout
}

func (s *settler) progress() {
	s.progressAt = s.cluster.now
	s.net.progress()
}

// next returns the earliest event: a timer, a delivery or a request. Its At is never if there is
// none.
func (s *settler) next(leader *tenure) Action {
	now := s.cluster.now
	node, at := s.nextTimer()
	if a, ok := s.net.first(); ok && (a.At < at || at < now-latency) {
		return a
	}
	if leader != nil && leader.isEstablished && !s.client.isDone() && s.client.retryAt < at {
		first := slices.Index(s.Running, leader.leader)
		return s.client.attempt(slices.Concat(s.Running[first:], s.Running[:first]), now)
	}
	if s.Repeat != "" && leader == nil && at != never && at-repeatLead > now && s.net.isQuiet() {
		if m := s.outdated(node, s.Repeat); m != nil {
			return Action{Do: Deliver, Node: node, Message: m.Name, At: at - repeatLead}
		}
	}
	return Action{Do: Wake, Node: node, At: max(at, now)}
}

// nextTimer returns the earliest timer, except that a leader from before the phase gets one timeout
// in which to send something first. Timers that are then overdue wait for the messages in flight.
// Otherwise they would depose nearly every leader, and with it the state in which it is stuck.
func (s *settler) nextTimer() (node string, at int64) {
	if r := s.current(s.Running, -1); r != nil && r.lastSentAt <= s.from {
		if due, ok := s.cluster.Timer(r.leader); ok && due <= s.graceUntil {
			return r.leader, due
		}
	}
	return s.cluster.earliest(s.Running)
}

// observe records an action that has been executed, and reads the messages that it has caused.
func (s *settler) observe(a Action) {
	c := s.cluster
	s.net.executed(a)
	if a.Do == Read || a.Do == Write {
		s.client.sent(c.actions[len(c.actions)-1], c.now, s.Timeout)
	}
	sent := c.messages[s.seen:]
	s.seen = len(c.messages)
	for _, m := range sent {
		// Each attempt of the client adds an entry, so acknowledging those is no progress.
		if s.read(m, true) && s.client.attempts == 0 {
			s.progress()
		}
		if s.client.receive(m, c.now, s.Timeout) {
			s.idleSince = c.now
			s.progress()
		}
		if !m.Delivered() && slices.Contains(s.Running, m.Dest) {
			s.net.send(m, c.now)
		}
	}
	s.net.endTurn()
	s.adaptTimeout(a, slices.ContainsFunc(sent, (*Message).IsCampaign))
}

// adaptTimeout allows for election timeouts that adapt or back off. A node shows such a timeout by
// its wake or, if it polls its clock, by the silence before its campaign.
func (s *settler) adaptTimeout(a Action, campaigns bool) {
	now := s.cluster.now
	due, _ := s.cluster.Timer(a.Node)
	shown := due - now
	if campaigns {
		shown = max(shown, now-s.heardAt[a.Node])
	}
	if campaigns || a.Do == Deliver {
		s.heardAt[a.Node] = now
	}
	if shown <= maxGrowth*s.cluster.calm.plan.Timeout {
		s.Timeout = max(s.Timeout, shown)
	}
}
