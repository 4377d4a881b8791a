package raft

import "time"

// A node that responds is alive, but may still lack the log: it may have been away, or may be
// receiving a snapshot. Before the leader relies on a node to commit entries, it checks that the
// node is caught up: it has acknowledged everything that was in the log one lag window ago.

// lagSamples is how often per window the end of the log is sampled. A lagging node must be noticed
// soon, because a witness does not replace it until then.
const lagSamples = 8

type lag struct {
	*base
	pacing interface{ replyTimeout() time.Duration }

	newUntil time.Duration // see isNewLeader
	sampleAt time.Duration // when the next sample is due
	samples  []Index       // the end of the log during the last window, oldest first
	required Index         // the end of the log one window ago
}

// reset starts over in a new role. A new leader requires all that its log already has.
func (l *lag) reset() {
	l.newUntil = l.Now + l.pacing.replyTimeout()
	l.sampleAt = l.Now + l.window()/lagSamples
	l.samples = make([]Index, lagSamples)
	l.required = l.Log.Last()
}

// window returns how long a node may take to acknowledge an entry: the time for a reply, plus a
// heartbeat, because not every node is asked to reply at once (pacing.go).
func (l *lag) window() time.Duration {
	return max(l.ElectionTimeout, l.pacing.replyTimeout()) + l.Heartbeat
}

// sampleLogEnd moves the window on when the next sample is due.
func (l *lag) sampleLogEnd() {
	if l.Now < l.sampleAt {
		return
	}
	l.sampleAt = l.Now + l.window()/lagSamples
	l.required = max(l.required, l.samples[0])
	l.samples = append(l.samples[1:], l.Log.Last())
}

// requiredIndex returns how much of the log a node that is caught up has acknowledged.
func (l *lag) requiredIndex() Index { return l.required }

// isNewLeader reports whether the leader was elected too recently to have a reply from every node.
func (l *lag) isNewLeader() bool { return l.Now < l.newUntil }

// isCaughtUp reports whether a node responds to the leader, and has what it should have by now.
func (l *lag) isCaughtUp(id NodeID) bool {
	if id == l.ID {
		return true
	}
	p := l.Progress(id)
	if p == nil || l.IsSilent(p) {
		return false // not tracked, or unresponsive
	}
	return p.Match > 0 && p.Match >= l.required
}
