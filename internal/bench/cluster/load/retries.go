package load

import (
	"time"

	"maelraft/internal/bench/history"
)

// minSilence is how long a node must have been silent to count as stuck. With short timeouts and
// no time to settle, a slow election could otherwise pass for that.
const minSilence = 15 * time.Second

// isRetryPointless reports whether waiting cannot help a final operation that was not served.
// previous is the error of the attempt before it.
func (r *Run) isRetryPointless(op *history.Op, previous history.Code) bool {
	switch op.Code {
	case history.NotSupported:
		return true
	case history.Malformed: // with quirks it does not decide the verdict, but the next reply may
		return !r.Quirks || previous == history.Malformed
	case history.Timeout:
		return r.isStuck(op.Node)
	}
	return false
}

// trackSilence records since when a node has not replied.
func (r *Run) trackSilence(op *history.Op) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case op.Code == history.UnknownError: // no sign of life: a planned crash sends no request
	case op.Code != history.Timeout:
		delete(r.silent, op.Node)
	case r.silent[op.Node] == nil:
		r.silent[op.Node] = op
	}
}

// isStuck reports whether a node has been silent since the load, with nothing to explain it.
func (r *Run) isStuck(node string) bool {
	r.mu.Lock()
	since := r.silent[node]
	r.mu.Unlock()
	if since == nil || since.Phase != history.Load {
		return false
	}
	if r.Recorder.Now()-since.Invoked.Time < minSilence {
		return false
	}
	return r.MayRecover != nil && !r.MayRecover(since)
}
