package raft

import "time"

// A node that responds is alive, but may still lack the log: it may have been away, or may be
// receiving a snapshot. Before the leader relies on a node to commit entries, it checks that the
// node is caught up: it has acknowledged everything that was in the log one lag window ago.

// lagSamples is how often per window the end of the log is sampled. A lagging node must be noticed
// soon, because a witness does not replace it until then.
const lagSamples = 8

type lag struct {
	newUntil time.Duration // see isNewLeader
	sampleAt time.Duration // when the next sample is due
	samples  []Index       // the end of the log during the last window, oldest first
	required Index         // the end of the log one window ago
}

// resetLag starts over in a new role. A new leader requires all that its log already has.
func (r *replica) resetLag() {
	r.lag = lag{
		newUntil: r.Now + r.replyTimeout(), sampleAt: r.Now + r.lagWindow()/lagSamples,
		samples: make([]Index, lagSamples), required: r.Log.Last(),
	}
}

// lagWindow returns how long a node may take to acknowledge an entry: the time for a reply, plus a
// heartbeat, because not every node is asked to reply at once (pacing.go).
func (r *replica) lagWindow() time.Duration {
	return max(r.ElectionTimeout, r.replyTimeout()) + r.Heartbeat
}

// sampleLogEnd moves the window on when the next sample is due.
func (r *replica) sampleLogEnd() {
	l := &r.lag
	if r.Now < l.sampleAt {
		return
	}
	l.sampleAt = r.Now + r.lagWindow()/lagSamples
	l.required = max(l.required, l.samples[0])
	l.samples = append(l.samples[1:], r.Log.Last())
}

// requiredIndex returns how much of the log a node that is caught up has acknowledged.
func (r *replica) requiredIndex() Index { return r.lag.required }

// isNewLeader reports whether the leader was elected too recently to have a reply from every node.
func (r *replica) isNewLeader() bool { return r.Now < r.lag.newUntil }

// isCaughtUp reports whether a node responds to the leader, and has what it should have by now.
func (r *replica) isCaughtUp(id NodeID) bool {
	if id == r.ID {
		return true
	}
	p := r.Progress(id)
	if p == nil || r.IsSilent(p) {
		return false // not tracked, or unresponsive
	}
	return p.Match > 0 && p.Match >= r.lag.required
}
