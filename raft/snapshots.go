package raft

import (
	"errors"
	"fmt"
	"time"

	"maelraft/raft/core"
)

// Log compaction: §7. A snapshot of the state replaces the entries that produced it, on disk and in
// memory. A follower that needs compacted entries gets the snapshot instead, in chunks, while the
// cluster continues to commit.

const (
	// maxChunks is the window of a transfer: how many chunks are sent, and buffered by the
	// follower, beyond the contiguous prefix that it has received.
	maxChunks = 32
	// stateShare delays a snapshot until the log has grown by 1/stateShare of the state's size.
	stateShare = 8
	// maxHeld is how much of the log, in multiples of snapshotBytes, is kept for a follower that is
	// receiving or has received an older snapshot. Without it, a slow follower would never catch
	// up.
	maxHeld = 8
)

// MaxStateBytes is the largest snapshot that a node accepts. A state machine must stay within it.
const MaxStateBytes = 1<<31 - 1

type snapshots struct {
	newest   Snapshot  // on disk
	fresh    *Snapshot // to be written by the next batch
	install  *Snapshot // to be restored by the next batch
	writing  bool      // a Batch.Capture is outstanding
	incoming *incoming
	outgoing map[NodeID]*outgoing
}

// incoming is the part of the leader's snapshot that a follower has received. A change of leader
// discards it, so chunks from two leaders are never mixed.
type incoming struct {
	Snapshot
	chunks   map[int]int // the length of each chunk, by offset
	received int         // the length of the contiguous prefix
}

// outgoing is a snapshot transfer to a follower.
type outgoing struct {
	Snapshot
	received   int // the length of the prefix that the follower has acknowledged
	next       int // the offset of the next chunk to send
	progressAt time.Duration
}

// InstallSnapshot is the RPC of Figure 13. The reply is an AppendReply if the follower has the
// whole snapshot, and a ChunkReply otherwise.
type InstallSnapshot struct {
	Index  Index
	Term   Term
	Config Configuration
	Size   int // of the whole state
	Offset int
	Data   []byte
}

// ChunkReply reports the length of the contiguous prefix of a snapshot that has been received.
type ChunkReply struct {
	Index    Index
	Received int
}

// takeSnapshots adds to a batch the snapshots to write and restore, and requests one if it is due.
func (r *replica) takeSnapshots(b *Batch) {
	s := &r.snapshots
	b.Snapshot, b.Restore, s.fresh, s.install = s.fresh, s.install, nil, nil
	since := max(s.newest.Index, r.Log.Base)
	if s.writing || b.Snapshot != nil || r.Applied <= since {
		return
	}
	entries, bytes := int(r.Applied-since), r.Log.Bytes(since, r.Applied)
	if bytes < len(s.newest.State)/stateShare || entries < r.settings.SnapshotEntries && bytes < r.settings.SnapshotBytes {
		return
	}
	s.writing = true
	b.Capture = &Snapshot{Index: r.Applied, Term: r.AppliedTerm(), Config: *r.ConfigAt(r.Applied)}
}

// snapshotBytes returns by how many bytes the log may grow before the next snapshot.
func (r *replica) snapshotBytes() int {
	return max(r.settings.SnapshotBytes, len(r.snapshots.newest.State)/stateShare)
}

// Captured passes the node the snapshot that Batch.Capture requested.
func (n *Node) Captured(now time.Duration, s Snapshot) {
	n.lockAt(now)
	defer n.unlock()
	own := &n.r.snapshots
	own.writing = false
	if s.Index > n.r.Log.Base && s.Index > own.newest.Index {
		own.fresh = &s
	}
}

// compact discards the entries that a durable snapshot covers, except for a tail that followers may
// still need.
func (r *replica) compact(s Snapshot) {
	r.snapshots.newest = s
	if s.Index <= r.Log.Base {
		return
	}
	bytes := max(r.settings.TrailingBytes, len(s.State)/stateShare) // large states restore slowly
	if len(r.snapshots.outgoing) > 0 {
		bytes = max(bytes, maxHeld*r.snapshotBytes())
	}
	from := s.Index
	for from > r.Log.Base && r.Log.Bytes(from-1, s.Index) <= bytes {
		from--
	}
	r.Log.Compact(from)
}

// logIsFull reports whether the node must refuse commands because a snapshot is still being written
// and the log has grown to eight times the snapshot threshold.
func (r *replica) logIsFull() bool {
	since := r.Log.Bytes(max(r.snapshots.newest.Index, r.Log.Base), r.Applied)
	return r.snapshots.writing && since >= 8*r.snapshotBytes()
}

// The leader's side:

// sendSnapshots sends a snapshot to each peer that needs compacted entries.
func (r *replica) sendSnapshots() {
	for _, p := range r.Peers() {
		if p.Next <= r.Log.Base {
			r.sendSnapshot(p)
		}
	}
}

// sendSnapshot sends a follower the next chunks. If the transfer stalls, it resumes from the offset
// that the follower last reported, which is zero if the follower has restarted.
func (r *replica) sendSnapshot(to *core.Progress) {
	if r.Now-to.SentAt >= r.Heartbeat {
		to.SentAt = r.Now
		r.Send(to.ID, core.AppendRequest{}) // a heartbeat; all logs match at index 0
	}
	if r.IsSilent(to) || r.Config.Witness(to.ID) {
		return
	}
	o := r.snapshots.outgoing[to.ID]
	if o == nil || o.Index < r.Log.Base {
		o = &outgoing{Snapshot: r.snapshots.newest, progressAt: r.Now}
		r.snapshots.outgoing[to.ID] = o
	}
	if r.Now-o.progressAt >= r.resendAfter() {
		o.next, o.progressAt = o.received, r.Now
	}
	for o.next == o.received || o.next < len(o.State) && o.next-o.received < maxChunks*r.settings.ChunkBytes {
		end := min(o.next+r.settings.ChunkBytes, len(o.State))
		r.Send(to.ID, InstallSnapshot{o.Index, o.Term, o.Config, len(o.State), o.next, o.State[o.next:end:end]})
		o.next = max(end, o.received+1) // an empty state has one chunk, too
	}
}

func (r *replica) handleChunkReply(from NodeID, m ChunkReply) {
	o := r.snapshots.outgoing[from]
	if o == nil || m.Index != o.Index || m.Received < 0 || m.Received > len(o.State) {
		return
	}
	if p := r.Progress(from); p != nil {
		p.HeardAt = r.Now
	}
	if m.Received > o.received {
		o.progressAt = r.Now
	}
	o.received, o.next = m.Received, max(o.next, m.Received)
}

// forgetSentSnapshots drops the transfers to followers that have caught up with the newest
// snapshot, or have been unresponsive for longer than it may take to restore a state of that size.
func (r *replica) forgetSentSnapshots() {
	for id, o := range r.snapshots.outgoing {
		p := r.Progress(id)
		timeout := 10*time.Second + time.Duration(len(o.State))*time.Microsecond
		if p == nil || p.Match >= r.snapshots.newest.Index || r.Now-p.HeardAt > timeout {
			delete(r.snapshots.outgoing, id)
		}
	}
}

// The follower's side:

func (r *replica) handleSnapshot(m core.Message) {
	switch body := m.Body.(type) {
	case ChunkReply:
		r.handleChunkReply(m.From, body)
	case InstallSnapshot:
		r.HearLeader(m.From)
		r.handleChunk(m.From, body)
	}
}

// handleChunk stores a chunk, and installs the snapshot when it is complete. It skips a snapshot
// whose last entry is already in the log.
func (r *replica) handleChunk(from NodeID, m InstallSnapshot) {
	s := &r.snapshots
	if m.Index > r.Commit && !r.Log.Has(m.Index, m.Term) {
		if s.incoming == nil || s.incoming.Index < m.Index {
			at := Snapshot{Index: m.Index, Term: m.Term, Config: m.Config}
			s.incoming = &incoming{Snapshot: at, chunks: map[int]int{}}
		}
		in := s.incoming
		if in.Index > m.Index {
			return // the leader has since started to send a newer snapshot
		}
		if m.Offset-in.received < maxChunks*r.settings.ChunkBytes {
			// Allocate the full size early: copying a large buffer later would block the node.
			if len(in.State) >= m.Size/64 && cap(in.State) < m.Size {
				in.State = append(make([]byte, 0, m.Size), in.State...)
			}
			in.State = append(in.State, make([]byte, max(0, m.Offset+len(m.Data)-len(in.State)))...)
			in.chunks[m.Offset] = copy(in.State[m.Offset:], m.Data)
		}
		for in.chunks[in.received] > 0 {
			in.received += in.chunks[in.received]
		}
		if in.received < m.Size {
			r.Send(from, ChunkReply{m.Index, in.received})
			return
		}
		s.fresh, s.install, s.incoming = &in.Snapshot, &in.Snapshot, nil
		r.skipTo(in.Snapshot)
	}
	r.Send(from, core.AppendReply{Success: true, Match: m.Index})
}

// checkChunk refuses an InstallSnapshot that no correct leader can have sent.
func (r *replica) checkChunk(message core.Message) error {
	m, ok := message.Body.(InstallSnapshot)
	switch {
	case !ok:
		return nil
	case m.Index == 0 || m.Config.Index > m.Index:
		return fmt.Errorf("invalid snapshot index %d, with configuration index %d", m.Index, m.Config.Index)
	case m.Offset < 0 || m.Size > MaxStateBytes || m.Offset > m.Size || len(m.Data) > m.Size-m.Offset || len(m.Data) == 0 && m.Size > 0:
		return fmt.Errorf("invalid chunk: %d bytes at offset %d of %d", len(m.Data), m.Offset, m.Size)
	}
	position := core.AppendRequest{PrevIndex: m.Index, PrevTerm: m.Term}
	return errors.Join(r.checkLeader(message), r.checkAppend(position, message.Term), validate(&m.Config))
}
