package faults

import (
	"context"
	"fmt"
	"slices"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults/faultplan"
)

// This file finds the leader, for drawn and planned faults alike.

// questionAhead is how long before a fault the nodes are polled for the second time.
const questionAhead = 20 * time.Millisecond

// maxLeaderWait is how long a fault waits for a leader at most. The Raft of Maelstrom's tutorial
// has election timeouts of up to 4 s.
const maxLeaderWait = 5 * time.Second

// nextLook returns when to look for a leader again, after none was known at a time. ok is false if
// the fault, which should last from from to until, can wait no longer: it keeps at least half of
// its time, so that it still matters.
func (n *Nemesis) nextLook(at, from, until time.Duration) (next time.Duration, ok bool) {
	next = at + max(n.Patient, questionAhead)
	return next, next-from <= min((min(until, n.Limit)-from)/2, maxLeaderWait)
}

// leaderFor returns the leader for the next fault of a schedule, or "", and when that fault is due.
// One that needs the leader waits for an election.
func (n *Nemesis) leaderFor(
	ctx context.Context, d *schedule, from, fresh time.Duration,
) (leader string, due time.Duration) {
	leader, due = n.leader(from, fresh), from
	for n.Strict && d.fault.needsLeader && leader == "" {
		next, ok := n.nextLook(due, from, from+d.interval)
		if !ok {
			break
		}
		fresh = n.poll(ctx, next)
		if !n.sleepTo(ctx, next) {
			break
		}
		leader, due = n.leader(next, fresh), next
	}
	return leader, due
}

// poll asks for the nodes' status just before a fault that is due at the given time. It polls all
// nodes twice: early enough for requests that queue behind delayed messages, and again just before
// the fault. It returns before the fault is due. Concurrent faults share the replies, because a
// client has only one request outstanding. The result is the time from which replies are fresh.
func (n *Nemesis) poll(ctx context.Context, at time.Duration) (fresh time.Duration) {
	fresh = max(n.Recorder.Now(), at-n.Patient)
	if len(n.Askers) == 0 {
		return fresh
	}
	for _, q := range []struct{ ahead, limit time.Duration }{
		{n.Patient, n.Patient - questionAhead}, {questionAhead, questionAhead},
	} {
		if !n.sleepTo(ctx, at-q.ahead) {
			return fresh
		}
		if n.asking.TryLock() {
			if left := at - n.Recorder.Now() - (q.ahead - q.limit); left > 0 {
				members.AskAll(ctx, n.Askers, left)
			}
			n.asking.Unlock()
		}
	}
	return fresh
}

// leader returns the leader for a fault that is due, or "" if none is known. If the nodes answer
// status, their replies since fresh decide, and otherwise their messages.
func (n *Nemesis) leader(due, fresh time.Duration) string {
	if n.Overheard == nil || n.answerStatus() {
		return n.Board.Leader(fresh)
	}
	id, heard := n.Overheard.Leader(n.Recorder.Now())
	if !slices.Contains(n.Nodes, id) || n.wasStopped(id, heard, due) {
		return ""
	}
	return id
}

// answerStatus reports whether a node has answered status.
func (n *Nemesis) answerStatus() bool { return len(n.Askers) > 0 && len(n.Board.All()) > 0 }

// wasStopped reports whether a node was killed or paused at some time between from and until. A
// fault at until does not count, so that the lines that start together agree on the leader.
func (n *Nemesis) wasStopped(id string, from, until time.Duration) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range slices.Backward(n.phases) {
		if p.At < until && (slices.Contains(p.Down, id) || slices.Contains(p.Paused, id)) {
			return true
		}
		if p.At < from {
			break
		}
	}
	return false
}

// guessOf returns the Guess of a drawn fault that has not found the leader, or "". A kill or a
// pause only draws the leader among other targets, so nothing is amiss if the nodes have none.
func (n *Nemesis) guessOf(e *episode, at time.Duration) string {
	if e.instead == "" {
		return ""
	}
	if (faultplan.Kills(e.Fault) || e.Fault == Pause) && !n.haveLeaders() {
		return ""
	}
	return guess(at, "a "+e.Fault, e.instead+" as the leader")
}

// haveLeaders reports whether the nodes answer status, or send Raft's messages.
func (n *Nemesis) haveLeaders() bool {
	if n.answerStatus() {
		return true
	}
	return n.Overheard != nil && n.Overheard.IsRaft()
}

// guess returns the Guess of a fault that has taken other nodes for the roles that it names.
func guess(at time.Duration, fault string, taken ...string) string {
	return fmt.Sprintf("No leader was known at %s, so %s hit %s.",
		inSeconds(at), fault, printable.List(taken))
}
