package driver

import (
	"bufio"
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
	b, err := d.tryBackup(query, limit)
	if b.mustWait {
		d.replica.captures.backups.Add(1)
		defer d.replica.captures.backups.Add(-1)
	}
	for b.mustWait {
		d.waitForTurn(b.alive)
		b, err = d.tryBackup(query, limit)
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
func (d *Driver[C, R]) waitForTurn(alive *capture.State) {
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
	case <-d.failed:
	}
}

func (d *Driver[C, R]) tryBackup(query C, limit time.Duration) (b backupAttempt, err error) {
	r, ended := d.replica, make(chan struct{})
	d.Query(query, limit, func(_ R, queryErr error) {
		defer close(ended)
		if err = queryErr; err != nil {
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
