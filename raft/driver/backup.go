package driver

import (
	"bufio"
	"io"
	"time"

	"maelraft/raft"
)

// Backup captures a state that includes every command acknowledged before the call. It is a read,
// and fails as Query does; the result of the query is not used.
//
// The state is that after the entry at index. The function write writes it as the state machine's
// Snapshot would have returned it, and may be called once. The node continues meanwhile. Without
// Settings.StreamSnapshots, the whole state is copied into memory.
//
// If the state machine fails, Backup or write returns an error that matches [ErrSnapshot].
func (d *Driver[C, R]) Backup(
	query C, limit time.Duration,
) (index raft.Index, write func(io.Writer) error, err error) {
	ended := make(chan struct{})
	d.Query(query, limit, func(_ R, queryErr error) {
		defer close(ended)
		if err = queryErr; err != nil {
			return
		}
		// Only the state machine's goroutine reports a success, between two calls of the machine.
		err = ErrStopped // stays if the state machine calls runtime.Goexit
		index = d.replica.queue.executed
		write, err = d.replica.beginBackup()
	})
	<-ended
	if err != nil {
		return 0, nil, err
	}
	return index, write, nil
}

// captureForBackup captures the state with the methods that the node uses for its snapshots. If the
// state machine fails, now or later, the result returns an error that matches ErrSnapshot.
func (r *Replica[C, R]) captureForBackup() func(io.Writer) error {
	write, _ := r.beginBackup() // write repeats the error
	return write
}

// beginBackup is captureForBackup, and also returns the error of a capture that fails at once. A
// backup may exceed Settings.MaxStateBytes, because no peer has to accept it.
func (r *Replica[C, R]) beginBackup() (func(io.Writer) error, error) {
	write, err := r.checkedStream(0)
	if err != nil {
		r.health.backupEnded(err)
		return write, err
	}
	return func(w io.Writer) error {
		buffered := bufio.NewWriterSize(w, streamBuffer) // which a Streamer may rely on
		err := write(buffered)
		r.health.backupEnded(err)
		if err != nil {
			return err
		}
		return buffered.Flush()
	}, nil
}
