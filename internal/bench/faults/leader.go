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

// leaderWait returns for how long a fault may wait for a leader. It keeps at least half of its time,
// so that it still matters.
func (n *Nemesis) leaderWait(e *episode) time.Duration {
	until := min(e.line.Until, n.Limit)
	if faultplan.Kills(e.Fault) {
		until = n.Limit // a kill has its effect even if the restart follows at once
	}
	return min((until-e.line.From)/2, maxLeaderWait)
}

// pollTime returns the least time in which the nemesis can find the leader.
func (n *Nemesis) pollTime() time.Duration {
	if len(n.Askers) == 0 {
		return 0
	}
	return questionAhead
}

// pollUntil is wait, while the nodes are polled for a fault that is due then.
func (p *player) pollUntil(at time.Duration) bool {
	if len(p.Askers) > 0 && at != p.polledFor {
		p.polledFor = at
		p.beside.Go(func() { p.poll(p.ctx, at) })
	}
	return p.wait(at)
}

// poll asks for the nodes' status just before a fault that is due at the given time. It polls all
// nodes twice: early enough for requests that queue behind delayed messages, and again just before
// the fault. It returns before the fault is due. Concurrent faults share the replies, because a
// client has only one request outstanding.
func (n *Nemesis) poll(ctx context.Context, at time.Duration) {
	for _, q := range []struct{ ahead, limit time.Duration }{
		{n.Patient, n.Patient - questionAhead}, {questionAhead, questionAhead},
	} {
		if !n.sleepTo(ctx, at-q.ahead) {
			return
		}
		if n.asking.TryLock() {
			if left := at - n.Recorder.Now() - (q.ahead - q.limit); left > 0 {
				members.AskAll(ctx, n.Askers, left)
			}
			n.asking.Unlock()
		}
	}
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
