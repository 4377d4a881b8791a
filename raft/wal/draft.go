package wal

import (
	"io"

	"maelraft/raft"
)

// maxUnsynced is how many bytes of a new generation are written between syncs. A concurrent sync of
// the log has to wait for all data that the disk has not yet written.
const maxUnsynced = 8 << 20

// draft is the file of a future generation. It holds what is known before the Write that completes
// it: the identity and the snapshot.
type draft struct {
	name     string
	file     File
	to       composer // base is the length of the file
	synced   int64
	voters   []raft.NodeID
	snapshot raft.Snapshot
	seals    seals

	pieces   pieces
	rest     []byte // of the state: less than a piece, and not yet in a record
	stateEnd int64  // the offset after the snapshot's records
}

// startDraft creates a draft, to which the caller writes the snapshot's state. It uses no state
// that Write modifies, so Stage and Spool may call it.
func (s *Storage) startDraft(
	name string, generation uint64, id Identity, snapshot raft.Snapshot,
) (*draft, error) {
	f, err := s.FS.Create(name)
	if err != nil {
		return nil, err
	}
	d := &draft{
		name: name, file: f, to: composer{generation: generation},
		voters: id.Voters, snapshot: snapshot,
	}
	d.to.start(id)
	d.seals.offset = int64(len(d.to.buffer))
	d.to.seal()
	d.to.seal()
	return d, nil
}

// newDraft creates a draft with the snapshot's state. On an error it may still return a draft,
// which the caller must discard.
func (s *Storage) newDraft(
	name string, generation uint64, id Identity, snapshot raft.Snapshot,
) (*draft, error) {
	d, err := s.startDraft(name, generation, id, snapshot)
	if err != nil || snapshot.Index == 0 {
		return d, err
	}
	if _, err := io.Copy(d, snapshot.Reader()); err != nil {
		return d, err
	}
	return d, d.endState()
}

// Write appends to the snapshot's state.
func (d *draft) Write(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		part := b[n:min(len(b), n+pieceBytes-len(d.rest))]
		d.rest, n = append(d.rest, part...), n+len(part)
		if len(d.rest) == pieceBytes {
			d.addPiece()
		}
		if len(d.to.buffer) >= chunk {
			err = d.flush()
		}
	}
	return n, err
}

// addPiece puts the buffered part of the state into a record.
func (d *draft) addPiece() {
	d.pieces = d.pieces.with(d.to.base+int64(len(d.to.buffer)), len(d.rest))
	d.to.snapshot(d.snapshot, d.rest)
	d.rest = d.rest[:0]
}

// endState writes the rest of the state. An empty state has one record, too.
func (d *draft) endState() error {
	if len(d.rest) > 0 || len(d.pieces) == 0 {
		d.addPiece()
	}
	err := d.flush()
	d.rest, d.stateEnd = nil, d.to.base
	return err
}

// flush writes the buffered records to the file.
func (d *draft) flush() error {
	_, err := d.file.Write(d.to.buffer)
	d.to.base, d.to.buffer = d.to.base+int64(len(d.to.buffer)), d.to.buffer[:0]
	if err == nil && d.to.base-d.synced >= maxUnsynced {
		d.synced, err = d.to.base, d.file.Sync()
	}
	return err
}

// rewind cuts off everything after the snapshot's records.
func (d *draft) rewind() error {
	d.to.base, d.to.buffer, d.synced = d.stateEnd, d.to.buffer[:0], d.stateEnd
	return d.file.Truncate(d.stateEnd)
}

// discard removes a draft, if there is one.
func (s *Storage) discard(d *draft) {
	if d != nil {
		_ = d.file.Close()
		_ = s.FS.Remove(d.name)
	}
}
