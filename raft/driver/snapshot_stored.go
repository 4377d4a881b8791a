package driver

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"maelraft/internal/base/capture"
	"maelraft/raft"
)

// Stored snapshots: with Settings.StreamSnapshots, the state goes from the state machine to the
// storage, from there to peers, and back, in chunks. All of that I/O runs in the background.

// streamBuffer is the size of the buffer between a Streamer and the storage.
const streamBuffer = 64 << 10

// job is slow work, and returns what has to follow it in the goroutine that uses the replica.
type job = func() (done func(now time.Duration))

// storedSnapshots does the I/O for the stored snapshots of a node, and closes them when the node
// no longer uses them. It belongs to the goroutine that uses the replica.
type storedSnapshots struct {
	node       *raft.Node
	storage    Spooler
	spills     *capture.Spills
	health     *health
	background func(job)
	unreadable func(error)     // takes the error of a chunk, whose transfer then stalls
	stopping   <-chan struct{} // closed when a Driver begins to stop; nil without one

	open      []raft.StoredState // the states that the node has been given
	inFlux    bool               // one of them may be unused, or become so without a batch
	receiving bool               // a spool may be open
	full      bool               // the node waits for space, so no spool may keep any
	missed    raft.Index         // of the leader's snapshot, if that could not be written
	failure   error              // of a read or a write; it takes the node out of the cluster

	// Jobs run one at a time and in order, so that no state is closed before it has been read.
	queue   []job
	running bool
	spool   raft.Spool // of the snapshot that is being received; only jobs use it
}

// load returns what a storage holds. If snapshots are streamed, it leaves the snapshot's state in
// the storage, and returns the storedSnapshots to manage it.
func load[C, R any](
	settings raft.Settings, s Storage, machine StateMachine[C, R], h *health,
) (raft.Saved, *storedSnapshots, error) {
	if !settings.StreamSnapshots {
		saved, err := s.Load()
		return saved, nil, err
	}
	const needs = "driver: StreamSnapshots is set, but the %s (%T) is not a driver.%s"
	if _, ok := machine.(Streamer); !ok {
		return raft.Saved{}, nil, fmt.Errorf(needs, "state machine", machine, "Streamer")
	}
	spooler, ok := s.(Spooler)
	if !ok {
		return raft.Saved{}, nil, fmt.Errorf(needs, "storage", s, "Spooler")
	}
	saved, err := spooler.LoadStored()
	warnUnlessStreamed(machine, h.log)
	stored := &storedSnapshots{storage: spooler, health: h}
	if saved.Snapshot.Stored != nil {
		stored.open = append(stored.open, saved.Snapshot.Stored)
	}
	return saved, stored, err
}

// attach connects the stored snapshots, if there are any, to the replica's node.
func (r *Replica[C, R]) attach(s *storedSnapshots) {
	if s == nil {
		return
	}
	s.node = r.Node
	r.Node.SpoolSnapshots()
	s.unreadable = r.noteDamage
	if _, canRepair := r.Storage.(Scrubber); !canRepair {
		s.unreadable = func(err error) { s.failure = fmt.Errorf("%w: read: %w", ErrStorage, err) }
	}
	s.background = func(work job) {
		r.inBackground(work, func() time.Duration { return 0 }) // the node's clock never goes back
	}
}

// capture returns the job that writes the node's own snapshot to a spool. It is not queued, because
// transfers must not wait for it.
func (s *storedSnapshots) capture(at raft.Snapshot, write func(io.Writer) error) job {
	return func() func(time.Duration) {
		spool, err := s.fill(at, write)
		s.yieldIfFull(err)
		return func(now time.Duration) {
			if at.Stored = s.adopt(spool, err); at.Stored == nil {
				at = raft.Snapshot{}
			}
			s.node.Captured(now, at)
		}
	}
}

// fill writes a whole state to a new spool. It closes the spool if that fails.
func (s *storedSnapshots) fill(at raft.Snapshot, write func(io.Writer) error) (raft.Spool, error) {
	watch := &s.health.captures
	var spool raft.Spool
	err := watch.run(func() (err error) {
		spool, err = s.storage.Spool(at)
		return err
	})
	if err != nil {
		_ = write(&capture.Writer{Err: err}) // a capture is alive until its function has returned
		return nil, err
	}
	w := bufio.NewWriterSize(makingRoom{watchedWriter{spool, watch}, s.spills}, streamBuffer)
	writeErr := write(capture.Stoppable(w, s.stopping))
	switch err = w.Flush(); { // Flush repeats any error of the spool
	case isClosed(s.stopping):
		err = ErrStopped // the state may be incomplete, even if write has returned no error
	case err != nil:
	case writeErr != nil:
		err = writeErr
	default:
		err = watch.run(spool.Finish)
	}
	if err != nil {
		_ = watch.run(spool.Close)
		return nil, err
	}
	return spool, nil
}

// makingRoom is a writer for which spills give way.
type makingRoom struct {
	to     io.Writer
	spills *capture.Spills
}

// Write implements io.Writer.
func (w makingRoom) Write(b []byte) (int, error) {
	w.spills.MakeRoom()
	return w.to.Write(b)
}

// yieldIfFull moves the spills on after a snapshot has found the disk full. It moves all their
// files, because each further attempt would fill the disk again.
func (s *storedSnapshots) yieldIfFull(err error) {
	if errors.Is(err, raft.ErrFull) {
		s.spills.Yield(true)
	}
}

// adopt takes the result of writing a spool to its end. It returns the state to give the node, or
// nil if there is none.
func (s *storedSnapshots) adopt(spool raft.Spool, err error) raft.StoredState {
	if errors.Is(err, raft.ErrFull) || errors.Is(err, ErrSnapshot) {
		s.health.snapshotFailed(err) // the log still has the entries
		return nil
	}
	if err != nil {
		s.failure = fmt.Errorf("%w: write snapshot: %w", ErrStorage, err)
		return nil
	}
	if s.full {
		s.close(spool)
		return nil
	}
	s.open, s.inFlux = append(s.open, spool), true
	return spool
}

// follow starts the disk work of a batch whose update has been written.
func (s *storedSnapshots) follow(b *raft.Batch) {
	s.inFlux = s.inFlux || b.Snapshot != nil
	if s.missed > 0 && s.node.Status().Commit >= s.missed {
		s.missed = 0
		s.health.snapshotDone("the entries have arrived in place of the leader's snapshot")
	}
	t := b.Transfers
	if t == nil {
		return
	}
	for _, c := range t.Reads {
		s.queue = append(s.queue, s.read(c))
	}
	if t.Write != nil {
		s.receiving = true
		s.queue = append(s.queue, s.write(*t.Write))
	}
	s.runQueue()
}

// read returns the job that reads a chunk for a follower.
func (s *storedSnapshots) read(c raft.ChunkRead) job {
	return func() func(time.Duration) {
		data := make([]byte, c.Length)
		_, err := io.ReadFull(io.NewSectionReader(c.From, int64(c.Offset), int64(c.Length)), data)
		return func(now time.Duration) {
			if err != nil {
				s.unreadable(err)
				return
			}
			s.node.ChunkRead(now, c, data)
		}
	}
}

// write returns the job that adds the leader's chunks to the spool.
func (s *storedSnapshots) write(c raft.ChunkWrite) job {
	return func() func(time.Duration) {
		err := s.extendSpool(c)
		spool := s.spool
		if err != nil {
			s.discardSpool()
			s.yieldIfFull(err)
		} else if c.Last {
			s.spool = nil
		}
		return func(now time.Duration) {
			if err != nil {
				s.missed = c.Of.Index
			}
			var state raft.StoredState = spool
			if err != nil || c.Last {
				state = s.adopt(spool, err)
			}
			s.node.ChunkWritten(now, c, state)
		}
	}
}

func (s *storedSnapshots) extendSpool(c raft.ChunkWrite) error {
	if c.Offset == 0 {
		s.discardSpool()
		spool, err := s.storage.Spool(c.Of)
		if err != nil {
			return err
		}
		s.spool = spool
	}
	if s.spool == nil {
		return fmt.Errorf("its first part was discarded to make room for the log: %w", raft.ErrFull)
	}
	for _, data := range c.Data {
		if _, err := (makingRoom{s.spool, s.spills}).Write(data); err != nil {
			return err
		}
	}
	if c.Last {
		return s.spool.Finish()
	}
	return nil
}

func (s *storedSnapshots) discardSpool() {
	if s.spool != nil {
		_ = s.spool.Close()
		s.spool = nil
	}
}

// stopReceiving discards a partly received snapshot.
func (s *storedSnapshots) stopReceiving() {
	s.receiving = false
	s.enqueue(s.discardSpool)
}

// close closes a state in the background: freeing the space of a large file takes time.
func (s *storedSnapshots) close(state raft.StoredState) {
	s.enqueue(func() { _ = state.Close() })
}

// enqueue runs work that has no result, after the jobs that are queued.
func (s *storedSnapshots) enqueue(work func()) {
	s.queue = append(s.queue, func() func(time.Duration) {
		work()
		return func(time.Duration) {}
	})
	s.runQueue()
}

// runQueue starts all queued jobs, unless earlier ones are still running.
func (s *storedSnapshots) runQueue() {
	if s.running || len(s.queue) == 0 {
		return
	}
	jobs := s.queue
	s.queue, s.running = nil, true
	s.background(func() func(time.Duration) {
		done := make([]func(time.Duration), len(jobs))
		for i, work := range jobs {
			_ = s.health.transfers.run(func() error {
				done[i] = work()
				return nil
			})
		}
		return func(now time.Duration) {
			for _, f := range done {
				f(now)
			}
			s.running = false
			s.runQueue()
		}
	})
}

// closeUnused closes what the node no longer uses. It must be called between batches.
func (s *storedSnapshots) closeUnused() {
	if !s.inFlux && !s.receiving {
		return
	}
	used, receiving := s.node.SnapshotsInUse()
	if s.receiving && !receiving {
		s.stopReceiving()
	}
	for i := len(s.open) - 1; i >= 0; i-- {
		if state := s.open[i]; !slices.Contains(used, state) {
			s.open = slices.Delete(s.open, i, i+1)
			s.close(state)
		}
	}
	s.inFlux = len(s.open) > 1
}

// settleSnapshots runs when the node has no batch left. It returns the error of a stored snapshot
// that cannot be read or written, and fails the node then.
func (r *Replica[C, R]) settleSnapshots() error {
	s := r.stored
	if s == nil {
		return nil
	}
	s.closeUnused()
	err := s.failure
	s.failure = nil
	if err != nil {
		r.fail(err)
	}
	return err
}

// makeRoom gives up the stored snapshots that the node can do without, after the update of a batch
// has found the storage full. Otherwise the log would wait for space that is only freed once the
// log has been written. They include the node's own snapshot in the batch. No spool is kept until
// the returned function has been called.
func (s *storedSnapshots) makeRoom(b *raft.Batch) (done func()) {
	if own := b.Snapshot; own != nil && b.Restore == nil {
		_ = own.Stored.Close()
	}
	s.full = true
	s.stopReceiving()
	s.stopSendingOld(b)
	return func() { s.full = false }
}

// stopSendingOld closes the replaced snapshots that only transfers to followers have kept open.
func (s *storedSnapshots) stopSendingOld(b *raft.Batch) {
	dropped := s.node.DropOldTransfers()
	used, _ := s.node.SnapshotsInUse()
	for i := len(s.open) - 1; i >= 0; i-- {
		state := s.open[i]
		if !slices.Contains(dropped, state) || slices.Contains(used, state) {
			continue
		}
		if t := b.Transfers; t != nil {
			t.Reads = slices.DeleteFunc(t.Reads, func(c raft.ChunkRead) bool { return c.From == state })
		}
		s.open = slices.Delete(s.open, i, i+1)
		s.close(state)
	}
}
