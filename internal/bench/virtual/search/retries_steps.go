package search

import (
	"slices"

	"maelraft/internal/bench/virtual"
)

// This file has the steps that the scripts for retries share.

// forward gives the follower a write, a cas that succeeds only once, and a cas that must fail. They
// reach the leader, where a client then replaces the written value, so that its return shows.
func (r *retryScript) forward() {
	if r.round == roundOvertaken {
		r.act(r.newWrite(r.follower, overtakenKey))
		r.work()
		r.network.takeHeldFor(r.first)
	}
	isHeld := r.network.delays
	defer func() { r.network.delays = isHeld }()
	r.network.delays = func(m *virtual.Message) bool {
		staysHeld := isHeld(m) && !r.isAttempt(m)
		isForUnawareFollower := r.round == roundUnaware && m.Dest == r.follower
		return staysHeld || isForUnawareFollower
	}
	write := r.newWrite(r.follower, forwardedKey)
	requests := []func(){
		func() { r.ask(r.follower, probeAccepted, update{current: r.value}) },
		func() { r.ask(r.follower, probeRefused, update{stale: write.Value}) },
		func() { r.act(write) },
	}
	for i := range requests { // a follower may forward only the first until that has a reply
		inTurn(requests, r.round+i)()
	}
	r.work()
	if len(r.attempts()) == 0 { // it may forward on a timer
		r.beat()
	}
	replacement := r.newWrite(r.first, forwardedKey)
	replacement.Do, replacement.From = virtual.CAS, write.Value
	r.act(replacement)
	r.work()
}

// forwardUncommitted is forward, except that all nodes get the entries, and no leader hears so.
func (r *retryScript) forwardUncommitted() {
	r.network.delays = func(m *virtual.Message) bool {
		return r.isForwarding(m) || m.Raft.Kind.IsFromFollower()
	}
	r.forward()
	for range 4 { // without replies, a leader may send further entries only on a timer
		r.beat()
	}
}

// compact commits enough entries for a snapshot, in little time, since the follower may give up.
func (r *retryScript) compact() {
	answered := r.answers + minCompacting
	r.write(r.first, minCompacting)
	r.await(r.first, answered)
}

// conclude lets the retries through, and reads what they have left.
func (r *retryScript) conclude() {
	r.network.delays = nil
	r.network.release(r.isAttemptAtLeader)
	r.work()
	r.wait(r.isAnswered)
	r.beat() // a deposed leader may have clients to answer
	for key := range overtakenKey + 1 {
		r.serve(newRead(r.leaders.latest, key))
	}
}

// isForwarding reports whether a message may forward a request or answer one. Those have no fixed
// form, so that is any message between nodes that is not Raft's, and whose type is new.
func (r *retryScript) isForwarding(m *virtual.Message) bool {
	isUnknown := func(m *virtual.Message) bool {
		return !m.MayRepeat() && slices.Contains(r.nodes, m.Src) && slices.Contains(r.nodes, m.Dest)
	}
	isAlike := func(old *virtual.Message) bool { return old.Type == m.Type && isUnknown(old) }
	return isUnknown(m) && !slices.ContainsFunc(r.cluster.Messages()[:r.begin], isAlike)
}

func (r *retryScript) isAttempt(m *virtual.Message) bool {
	return m.Src == r.follower && r.isForwarding(m)
}

func (r *retryScript) isAttemptAtLeader(m *virtual.Message) bool {
	return m.Dest == r.leaders.latest && r.isAttempt(m)
}

func (r *retryScript) attempts() []*virtual.Message { return r.sentSince(r.begin, r.isAttempt) }

// isAnswered reports whether the follower has answered all of its clients.
func (r *retryScript) isAnswered() bool {
	open := 0
	for _, m := range r.cluster.Messages()[r.begin:] {
		switch {
		case m.Dest == r.follower && !slices.Contains(r.nodes, m.Src):
			open++
		case m.Src == r.follower && !slices.Contains(r.nodes, m.Dest):
			open--
		}
	}
	return open <= 0
}

func (r *retryScript) awaitRetry() {
	r.wait(func() bool { return r.network.holds(r.isAttemptAtLeader) || r.isAnswered() })
}

// wait lets time pass until a condition holds. The follower's timeout is not known, so the leader's
// heartbeats come later and later.
func (r *retryScript) wait(isDone func() bool) {
	start := r.cluster.Now()
	for range maxRetryBeats {
		now, leader := r.cluster.Now(), r.leaders.latest
		if isDone() || now-start > maxRetryWait {
			return
		}
		if at := now + (now-start)/3; at > r.timer(leader) {
			r.act(virtual.Action{Do: virtual.Wake, Node: leader, At: at})
			r.work()
		} else {
			r.beat()
		}
	}
}

// install makes a node the leader. Meanwhile its predecessor is cut off, and no rival is heard.
func (r *retryScript) install(node string) {
	isHeld := r.network.delays
	defer func() { r.network.delays = isHeld }()
	r.network.delays = func(m *virtual.Message) bool {
		if m.IsCampaign() && m.Src != node {
			return true // from a rival
		}
		return isHeld != nil && isHeld(m)
	}
	if r.hasLeader() && r.leaders.latest != node {
		r.network.minority = []string{r.leaders.latest}
	}
	for attempt := 0; attempt < maxRounds && !r.leaders.leads(node); attempt++ {
		r.wake(node)
		r.work()
	}
	r.isUnreached = r.isUnreached || !r.leaders.leads(node)
	r.network.heal()
}

// beat fires the timer of the latest leader.
func (r *retryScript) beat() {
	r.wake(r.leaders.latest)
	r.work()
}

// work is settle for nodes that may batch their input or output: it also fires imminent timers.
func (r *retryScript) work() {
	isImminent := func(node string) bool {
		delay := r.timer(node) - r.cluster.Now()
		return -batchDelay <= delay && delay <= batchDelay
	}
	r.settle()
	for range maxRounds {
		i := slices.IndexFunc(r.nodes, isImminent)
		if i < 0 {
			return
		}
		r.act(virtual.Action{Do: virtual.Wake, Node: r.nodes[i]})
		r.settle()
	}
}
