package raft

import (
	"bytes"
	"io"
	"slices"
	"time"
)

// Stored snapshots. The state of a snapshot may stay in the storage instead of in memory. The node
// never touches it: each batch says which chunks to read and write (Transfers), and the caller
// reports back when it has done so, however much later. Package driver does all of this.

// defaultStoredBytes is the default of Settings.MaxStateBytes at a node that spools snapshots.
const defaultStoredBytes = 64 << 30

// StoredState is the state of a snapshot, in a storage. It stays readable until it is closed, even
// if a newer snapshot has replaced it. Its methods are safe for concurrent use, Close may be called
// more than once, and its type must be comparable.
type StoredState interface {
	io.ReaderAt
	io.Closer
	// Size returns the length in bytes. It does not wait for the disk.
	Size() int64
}

// Spool is the state of a snapshot while it is written to a storage. After Finish it is the
// StoredState for that snapshot's Update. Close discards it, unless that update has been written.
// After an error, only Close may be called.
type Spool interface {
	io.Writer
	// Finish follows the last Write. It does the slow part of making the state durable.
	Finish() error
	StoredState
}

// Size returns the length of the state in bytes.
func (s Snapshot) Size() int64 {
	if s.Stored != nil {
		return s.Stored.Size()
	}
	return int64(len(s.State))
}

// Reader returns a reader of the state, wherever that is.
func (s Snapshot) Reader() io.Reader {
	if s.Stored != nil {
		return io.NewSectionReader(s.Stored, 0, s.Stored.Size())
	}
	return bytes.NewReader(s.State)
}

// Transfers is the disk work for snapshots that are being sent or received.
type Transfers struct {
	// Reads are chunks to read and pass to ChunkRead.
	Reads []ChunkRead
	// Write, if set, is to be written and passed to ChunkWritten. No other one comes until then,
	// except the first of another snapshot.
	Write *ChunkWrite
}

// ChunkRead is a part of a stored snapshot that a follower needs.
type ChunkRead struct {
	From           StoredState
	Offset, Length int

	to       NodeID
	transfer *outgoing
}

// ChunkWrite is the next part of the leader's snapshot. An Offset of zero starts a new spool.
type ChunkWrite struct {
	Of     Snapshot // without its state
	Offset int
	Data   [][]byte // consecutive chunks
	Last   bool     // the spool is to be finished

	transfer *incoming
}

// SpoolSnapshots makes the node hand out the chunks that it receives, in Batch.Transfers, instead
// of collecting them in memory. It must be called before any input.
func (n *Node) SpoolSnapshots() {
	n.mu.Lock()
	defer n.unlock()
	n.r.snapshots.spools = true
}

// ChunkRead passes the node the bytes of a chunk. It sends them if the transfer is still active.
func (n *Node) ChunkRead(now time.Duration, c ChunkRead, data []byte) {
	n.lockAt(now)
	defer n.unlock()
	c.transfer.reading--
	if o := n.r.snapshots.outgoing[c.to]; o == c.transfer && n.failed == nil {
		n.r.Send(c.to, o.chunk(c.Offset, data))
	}
}

// ChunkWritten tells the node that a write has gone into a spool, which must have been finished if
// the write was the last. A nil spool means that the write has failed: the transfer starts over.
func (n *Node) ChunkWritten(now time.Duration, c ChunkWrite, spool StoredState) {
	n.lockAt(now)
	defer n.unlock()
	r := n.r
	in := c.transfer
	if in != r.snapshots.incoming || n.failed != nil {
		return // another leader or a newer snapshot has replaced the transfer
	}
	if spool == nil {
		r.snapshots.incoming = nil
		return
	}
	in.writing = false
	for _, data := range c.Data {
		in.received += len(data)
	}
	if !c.Last {
		r.Send(in.from, ChunkReply{in.Index, in.received})
		return
	}
	// The node may have received the entries while the spool was written, so it decides again.
	in.Stored = spool
	r.handleChunk(in.from, InstallSnapshot{Index: in.Index, Term: in.Term, Size: in.size})
	r.snapshots.incoming = nil
}

// SnapshotsInUse returns the stored states that the node may still name in a batch, and whether it
// is receiving a snapshot. Between batches, the caller may close all other states and spools.
func (n *Node) SnapshotsInUse() (states []StoredState, receiving bool) {
	n.mu.Lock()
	defer n.unlock()
	s := &n.r.snapshots
	states = append(states, s.newest.Stored)
	if s.fresh != nil {
		states = append(states, s.fresh.Stored)
	}
	if offered := n.r.backlog.offeredSnapshot(); offered != nil {
		states = append(states, offered.Stored)
	}
	for _, o := range s.outgoing {
		states = append(states, o.Stored)
	}
	return states, s.incoming != nil
}

// DropOldTransfers ends the transfers of all snapshots but the newest, and returns their states,
// so that a full storage can free them. The followers start over with the newest snapshot.
func (n *Node) DropOldTransfers() (states []StoredState) {
	n.mu.Lock()
	defer n.unlock()
	s := &n.r.snapshots
	for id, o := range s.outgoing {
		if o.Stored != s.newest.Stored {
			delete(s.outgoing, id)
			s.reads = slices.DeleteFunc(s.reads, func(c ChunkRead) bool { return c.From == o.Stored })
			states = append(states, o.Stored)
		}
	}
	return states
}

// takeTransfers returns the disk work for the next batch, or nil if there is none.
func (s *snapshots) takeTransfers() *Transfers {
	var write *ChunkWrite
	if in := s.incoming; in != nil && s.spools && !in.writing {
		if data, end := in.takeChunks(); len(data) > 0 {
			in.writing = true
			write = &ChunkWrite{in.Snapshot, in.received, data, end == in.size, in}
		}
	}
	if write == nil && len(s.reads) == 0 {
		return nil
	}
	t := &Transfers{s.reads, write}
	s.reads = nil
	return t
}

// MaxStateBytes returns Settings.MaxStateBytes, or its default.
func (n *Node) MaxStateBytes() int64 {
	n.mu.Lock()
	defer n.unlock()
	return n.r.snapshots.maxStateBytes()
}

// maxStateBytes returns the size of the largest snapshot that the node accepts.
func (s *snapshots) maxStateBytes() int64 {
	switch {
	case s.settings.MaxStateBytes > 0:
		return s.settings.MaxStateBytes
	case s.spools:
		return defaultStoredBytes
	}
	return MaxStateBytes
}
