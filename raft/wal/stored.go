package wal

import (
	"errors"
	"fmt"
	"io"
	"sort"
	"sync"

	"maelraft/raft"
)

// pieceBytes is how much of a snapshot's state goes into one record. A reader has to verify whole
// records, so they are not much larger than the chunks that a leader sends.
const pieceBytes = 64 << 10

// piece is the position of a snapshot record.
type piece struct {
	record   int64 // the record's offset in the file
	from, to int64 // the range of the state with which its body ends
}

// pieces locates a whole state, in order.
type pieces []piece

// size returns the length of the state.
func (p pieces) size() int64 {
	if len(p) == 0 {
		return 0
	}
	return p[len(p)-1].to
}

// with adds the record with the next n bytes of the state.
func (p pieces) with(record int64, n int) pieces {
	return append(p, piece{record, p.size(), p.size() + int64(n)})
}

// errUnreadable is in the error of a snapshot that cannot be read.
var errUnreadable = errors.New("cannot be read")

// stateReader reads the state of a snapshot from its records, and verifies their checksums.
type stateReader struct {
	file   View
	path   string // for errors
	layout layout
	pieces pieces

	mu     sync.Mutex
	record []byte // the body of the record that was read last, or empty
	at     int    // the index of its piece
}

// Size returns the length of the state.
func (r *stateReader) Size() int64 { return r.pieces.size() }

// ReadAt implements io.ReaderAt.
func (r *stateReader) ReadAt(b []byte, offset int64) (n int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for n < len(b) {
		at := offset + int64(n)
		i := sort.Search(len(r.pieces), func(i int) bool { return r.pieces[i].to > at })
		if i == len(r.pieces) || at < 0 {
			return n, io.EOF
		}
		if err := r.load(i); err != nil {
			return n, err
		}
		n += copy(b[n:], r.record[int64(len(r.record))-(r.pieces[i].to-at):])
	}
	return n, nil
}

// load reads the record of a piece, unless it was the last one read.
func (r *stateReader) load(i int) error {
	if len(r.record) > 0 && r.at == i {
		return nil
	}
	p := r.pieces[i]
	size, err := r.file.Size()
	if err == nil {
		_, r.record, err = readRecord(r.file, size, r.layout, p.record, r.record)
	}
	if err == nil && int64(len(r.record)) < p.to-p.from {
		err = errors.New("the record has changed")
	}
	if err != nil {
		r.record = nil
		// The cause is not wrapped, so that the caller cannot mistake it for the end of the state.
		return fmt.Errorf("wal: the snapshot at byte %d of %s %w: %v",
			p.record, r.path, errUnreadable, err)
	}
	r.at = i
	return nil
}

// Close does nothing: the file belongs to the code that made the reader.
func (r *stateReader) Close() error { return nil }

// inMemory returns a snapshot with its state in State.
func inMemory(s raft.Snapshot) (raft.Snapshot, error) {
	if s.Stored == nil {
		return s, nil
	}
	state := make([]byte, s.Size())
	_, err := io.ReadFull(s.Reader(), state)
	s.State, s.Stored = state, nil
	return s, err
}

// stored is a raft.StoredState with a file descriptor of its own, which keeps the file readable
// after a newer generation has removed its name. It also is a raft.Spool: see spool.go.
type stored struct {
	stateReader
	storage *Storage

	writing sync.Mutex // guards the fields below
	draft   *draft     // nil unless this is a spool whose file has not become a generation
	closed  bool
}

// view opens the snapshot of the current generation. It returns nil if the state is empty.
func (s *Storage) view() (raft.StoredState, error) {
	if s.pieces.size() == 0 {
		return nil, nil
	}
	f, err := s.FS.View(nameOf(s.generation))
	if err != nil {
		return nil, withPath(s.path(), err)
	}
	st := &stored{storage: s}
	st.file, st.layout, st.pieces = f, layout{formatVersion, s.generation}, s.pieces
	st.path = s.path()
	s.stage.register(st, s.generation)
	return st, nil
}

// Close implements raft.StoredState.
func (st *stored) Close() error {
	st.writing.Lock()
	defer st.writing.Unlock()
	if st.closed {
		return nil
	}
	st.storage.discard(st.draft)
	st.draft, st.closed = nil, true
	st.storage.stage.unregister(st)
	return st.file.Close()
}
