package driver

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"maelraft/internal/base/capture"
	"maelraft/raft"
)

// Every capture of the state, for a snapshot, a backup, a hash or a measurement, begins in this
// file, and package capture calls the state machine. A capture does not change the state, so a
// failure there, even a panic, leaves the node running.
//
// A user's machine has one capture at a time. A snapshot, a measurement and a backup that meet
// another one come back later, so that commands need not wait. Only a hash and the checkpoint of a
// skipped entry cannot, because they belong to one index.

// ErrSnapshot means that the state machine could not write its state: it returned an error,
// panicked, would lose state, or wrote too many bytes. The error also wraps the cause. The storage
// is not at fault.
var ErrSnapshot = errors.New("driver: the state machine failed to write its state")

// SnapshotErr returns why the state machine's last snapshot failed, or nil. The error matches
// [ErrSnapshot]. The node keeps its log and tries again, until a snapshot succeeds.
//
// A Backup that fails in the state machine counts too, until a backup or a snapshot succeeds.
// SnapshotErr takes no lock, and never waits for the state machine.
func (d *Driver[C, R]) SnapshotErr() error {
	h := d.replica.health
	if err := h.snapshot.Load(); err != nil && errors.Is(*err, ErrSnapshot) {
		return *err
	}
	if err := h.backup.Load(); err != nil {
		return *err
	}
	return nil
}

// captures is what a replica knows of the captures of its state.
type captures struct {
	source *capture.Source // belongs to the state machine's side
	spills *capture.Spills // of the user's machine; any goroutine may use them
	// backups counts those that wait for another capture. Backups and snapshots take turns, because
	// either may be followed at once by another of its kind.
	backups  atomic.Int32
	turnEnds atomic.Int64 // see snapshotTurn
	// isBrief says that the last snapshot or measurement has blocked the state machine for at most
	// briefCapture.
	isBrief atomic.Bool
	failed  atomic.Bool // see dropFailedSnapshot
}

// briefCapture is a delay that fails no request: a tenth of the usual timeout of a client.
const briefCapture = 100 * time.Millisecond

// snapshotTurn is how long backups wait for a snapshot that has met another capture. The node
// requests it again within that time, unless it no longer needs one.
const snapshotTurn = 10 * time.Second

// isSnapshotsTurn reports whether such a snapshot is next.
func (c *captures) isSnapshotsTurn(now time.Duration) bool {
	return now < time.Duration(c.turnEnds.Load())
}

func (r *Replica[C, R]) initCaptures() {
	inner := r.source().Innermost()
	r.captures.spills.Log = r.log
	if s, ok := r.Storage.(interface{ SpillDir() string }); ok {
		r.captures.spills.Dir = s.SpillDir()
		capture.RemoveSpills(r.captures.spills.Dir)
	}
	r.captures.isBrief.Store(inner.IsOurs() || inner.IsExclusive()) // both serialize later
}

func (r *Replica[C, R]) source() *capture.Source { return r.captures.source }

// beginCapture captures the state with the methods that the node uses for its snapshots. It waits
// for a capture that is alive.
func (r *Replica[C, R]) beginCapture() *capture.State { return r.source().Begin(r.stored != nil) }

// tryCapture is beginCapture for a caller that can come back later. It returns nil if another
// capture is alive or next.
func (r *Replica[C, R]) tryCapture(now func() time.Duration) *capture.State {
	if alive := r.source().Alive(); alive != nil {
		r.inBackground(func() func(time.Duration) {
			alive.Detach() // its reader may never come
			return func(time.Duration) {}
		}, now)
		return nil
	}
	if r.captures.backups.Load() > 0 && !r.captures.isSnapshotsTurn(now()) {
		return nil
	}
	defer r.health.machine.enter(inSnapshot).leave()
	began := now()
	state := r.beginCapture()
	r.captures.isBrief.Store(now()-began <= briefCapture)
	return state
}

// inBackground passes a job to Background, or does it at once if that is nil.
func (r *Replica[C, R]) inBackground(work job, now func() time.Duration) {
	if r.Background != nil {
		r.Background(work)
		return
	}
	done := work()
	done(now())
}

// writeState writes a captured state of at most limit bytes. Its error is that of w, or else
// matches ErrSnapshot.
func writeState(w io.Writer, state *capture.State, limit int64) error {
	out := &capture.Writer{To: w}
	err := state.Write(out)
	if out.Err != nil {
		return out.Err
	}
	return checkCapture(err, out.Bytes, limit)
}

// noLimit is the limit of a state that no peer has to accept.
const noLimit = 0

// checkCapture blames the state machine for the error of a capture, or for its size.
func checkCapture(err error, size, limit int64) error {
	if err != nil {
		return fmt.Errorf("%w: %w", ErrSnapshot, err)
	}
	if limit != noLimit && size > limit {
		return fmt.Errorf("%w: the snapshot has %d bytes, so peers would refuse it: "+
			"MaxStateBytes is %d", ErrSnapshot, size, limit)
	}
	return nil
}

// withStack returns the log attributes for an error, with the stack of a panic in a capture.
func withStack(err error) []any {
	if p, ok := errors.AsType[*capture.Panic](err); ok {
		return []any{"error", err, "stack", string(p.Stack)}
	}
	return []any{"error", err}
}

// sizeLimit returns the size of the largest snapshot that the node's peers accept, or noLimit if
// none of them stores the state. A node cannot know their setting, so it assumes its own.
func (r *Replica[C, R]) sizeLimit(members *raft.Configuration) int64 {
	self := r.Node.Status().ID
	for _, id := range slices.Concat(members.Voters, members.Outgoing, members.Learners) {
		if id != self && !members.Witness(id) {
			return r.Node.MaxStateBytes()
		}
	}
	return noLimit
}
