package driver

import (
	"bufio"
	"errors"
	"io"
	"time"

	"maelraft/internal/base/capture"
	"maelraft/raft"
)

// Backup captures a state that includes every command acknowledged before the call. It is a read,
// and fails as Query does; the result of the query is not used.
//
// The state is that after the entry at index. The function write writes it as the state machine's
// Snapshot would have returned it, and may be called once. The node continues meanwhile. Without
// Settings.StreamSnapshots, the whole state is copied into memory. With it, the state passes
// through a temporary file, unless it is small or that of a kv.Store, so that a slow or missing
// call of write delays no snapshot.
//
// If another capture is being serialized, Backup waits for it, and then reads again: limit bounds
// only the reads. Stop waits until the state has been serialized, so write also works afterward.
//
// If the state machine fails, Backup or write returns an error that matches [ErrSnapshot].
func (d *Driver[C, R]) Backup(
	query C, limit time.Duration,
) (index raft.Index, write func(io.Writer) error, err error) {
	read := func(done func(error)) { d.Query(query, limit, withoutResult[R](done)) }
	return d.backUp(read, d.failed)
}

// StaleBackup is Backup for a node that has left the cluster because of its storage or a
// [raft.ConflictError]. The state is that in the node's memory. It holds only committed commands,
// but may lack acknowledged ones. For any other node, StaleBackup returns [ErrNoStaleBackup].
func (d *Driver[C, R]) StaleBackup(
	limit time.Duration,
) (index raft.Index, write func(io.Writer) error, err error) {
	if err := d.Err(); !errors.Is(err, ErrStorage) && !errors.As(err, new(*raft.ConflictError)) {
		return 0, nil, ErrNoStaleBackup
	}
	return d.backUp(func(done func(error)) { d.betweenTasks(limit, done) }, nil)
}

// ErrNoStaleBackup means that a node still takes part in its cluster, or that its failure may have
// left its state incomplete.
var ErrNoStaleBackup = errors.New("driver: the node has not failed because of its storage or " +
	"a conflict")

// betweenTasks calls done with nil in the state machine's goroutine, even if the node has failed.
// If that goroutine is not free within the limit, done gets an error.
func (d *Driver[C, R]) betweenTasks(limit time.Duration, done func(error)) {
	timeout := time.AfterFunc(limit, func() { done(errBlocked) })
	d.replica.queue.add(task[C, R]{call: func() {
		if timeout.Stop() {
			done(nil)
		}
	}})
}

// barrier calls a function once: with an error, or with nil in the state machine's goroutine.
type barrier func(done func(error))

// backUp captures the state behind a barrier. That must fail once the channel is closed.
func (d *Driver[C, R]) backUp(
	after barrier, fails <-chan struct{},
) (raft.Index, func(io.Writer) error, error) {
	b, err := d.tryBackup(after)
	if b.mustWait {
		d.replica.captures.backups.Add(1)
		defer d.replica.captures.backups.Add(-1)
	}
	for b.mustWait {
		d.waitForTurn(b.alive, fails)
		b, err = d.tryBackup(after)
	}
	if err != nil {
		return 0, nil, err
	}
	detach := func() {}
	if b.alive != nil {
		detach = b.alive.Detach
		d.goUnlessStopping(detach)
	}
	return b.index, func(w io.Writer) error {
		detach()
		return d.replica.writeBackup(w, b.state)
	}, nil
}

// backupAttempt is a captured state, unless the backup must wait.
type backupAttempt struct {
	mustWait bool
	index    raft.Index
	state    *capture.State
	alive    *capture.State // what the user's machine has yet to serialize, or nil
}

// waitForTurn waits until a capture has ended, or for a moment if that is nil.
func (d *Driver[C, R]) waitForTurn(alive *capture.State, fails <-chan struct{}) {
	var ended <-chan struct{}
	var retry <-chan time.Time
	if alive != nil {
		d.goUnlessStopping(alive.Detach) // its reader may never come
		ended = alive.Ended()
	} else {
		retry = time.After(sampleEvery)
	}
	select {
	case <-ended:
	case <-retry:
	case <-d.stopping:
	case <-fails:
	}
}

func (d *Driver[C, R]) tryBackup(after barrier) (b backupAttempt, err error) {
	r, ended := d.replica, make(chan struct{})
	after(func(barrierErr error) {
		defer close(ended)
		if err = barrierErr; err != nil {
			return
		}
		// Only the state machine's goroutine reports a success, between two calls of the machine.
		b.alive = r.source().Alive()
		if b.mustWait = b.alive != nil || r.captures.isSnapshotsTurn(d.Now()); b.mustWait {
			return
		}
		defer r.health.machine.enter(inSnapshot).leave()
		err = ErrStopped // stays if the state machine calls runtime.Goexit
		b.index, b.state = r.Executed(), r.beginCapture()
		b.alive = r.source().Alive()
		if err = checkCapture(b.state.Err(), 0, noLimit); err != nil {
			r.health.backupEnded(err)
		}
	})
	<-ended
	return b, err
}

func (r *Replica[C, R]) writeBackup(w io.Writer, state *capture.State) error {
	buffered := bufio.NewWriterSize(w, streamBuffer) // which a Streamer may rely on
	err := writeState(buffered, state, noLimit)
	r.health.backupEnded(err)
	if err != nil {
		return err
	}
	return buffered.Flush()
}
