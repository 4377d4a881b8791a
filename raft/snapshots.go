package raft

import (
	"errors"
	"fmt"
	"time"

	"maelraft/raft/core"
)

// Log compaction: §7. A snapshot of the state replaces the entries that have led to it: on disk, in
// memory, and for followers that need entries which the leader does not have any more. Such a
// follower gets it in chunks, while the cluster goes on.

const (
	// maxChunks is how many chunks are sent and kept beyond those that are there without a gap.
	maxChunks = 32
	// stateShare: a state is saved anew only when the log has this part of its size.
	stateShare = 8
	// maxHeld is how much of the log is kept, in snapshotBytes, for a follower that has got an older
	// snapshot, or is getting it. Without it, a slow one would never catch up.
	maxHeld = 8
)

// MaxStateBytes is the largest state that a node takes. State machines see to it that theirs fit.
const MaxStateBytes = 1<<31 - 1

type snapshots struct {
	newest   Snapshot  // on disk
	fresh    *Snapshot // for the next batch
	install  *Snapshot // for the state machine, with the next batch
	writing  bool      // the state has been asked for
	incoming *incoming
	outgoing map[NodeID]*outgoing
}

// incoming is what a follower has of its leader's snapshot. Those of two leaders are never mixed.
type incoming struct {
	Snapshot
	chunks   map[int]int // their lengths, by their places
	received int         // there is everything before
}

// outgoing is a snapshot on its way to a follower.
type outgoing struct {
	Snapshot
	received int // the follower has everything before
	next     int // what is sent next
	movedAt  time.Duration
}

// InstallSnapshot is the RPC of that name. AppendReply answers the last chunk, ChunkReply others.
type InstallSnapshot struct {
	Index  Index
	Term   Term
	Config Configuration
	Size   int // of the whole state
	Offset int
	Data   []byte
}

// ChunkReply says how much of a snapshot there is without a gap.
type ChunkReply struct {
	Index    Index
	Received int
}

// takeSnapshots adds to a batch what there is to do with snapshots.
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

// snapshotBytes returns after how many bytes of the log there is another snapshot.
func (r *replica) snapshotBytes() int {
	return max(r.settings.SnapshotBytes, len(r.snapshots.newest.State)/stateShare)
}

// Captured takes in the snapshot that a batch has asked for.
func (n *Node) Captured(now time.Duration, s Snapshot) {
	n.lockAt(now)
	defer n.unlock()
	own := &n.r.snapshots
	own.writing = false
	if s.Index > n.r.Log.Base && s.Index > own.newest.Index {
		own.fresh = &s
	}
}

// compact removes what a snapshot on disk stands for, but for what followers may need soon.
func (r *replica) compact(s Snapshot) {
	r.snapshots.newest = s
	if s.Index <= r.Log.Base {
		return
	}
	bytes := max(r.settings.TrailingBytes, len(s.State)/stateShare) // to read it takes time
	if len(r.snapshots.outgoing) > 0 {
		bytes = max(bytes, maxHeld*r.snapshotBytes())
	}
	from := s.Index
	for from > r.Log.Base && r.Log.Bytes(from-1, s.Index) <= bytes {
		from--
	}
	r.Log.Compact(from)
}

// logIsFull reports whether there is no room for further commands in the log, because the snapshot
// that is to take its place is still being written, and there is enough for eight more.
func (r *replica) logIsFull() bool {
	since := r.Log.Bytes(max(r.snapshots.newest.Index, r.Log.Base), r.Applied)
	return r.snapshots.writing && since >= 8*r.snapshotBytes()
}

// The leader's side:

// sendSnapshots sends snapshots to those that need entries which the log does not have any more.
func (r *replica) sendSnapshots() {
	for _, p := range r.Peers() {
		if p.Next <= r.Log.Base {
			r.sendSnapshot(p)
		}
	}
}

// sendSnapshot sends a follower the next chunks. If it has got no further for a while, they are
// sent again from where it is: that is the beginning if it has been started again.
func (r *replica) sendSnapshot(to *core.Progress) {
	if r.Now-to.SentAt >= r.Heartbeat {
		to.SentAt = r.Now
		r.Send(to.ID, core.AppendRequest{}) // every log agrees before its beginning
	}
	if r.IsSilent(to) || r.Config.Witness(to.ID) {
		return
	}
	o := r.snapshots.outgoing[to.ID]
	if o == nil || o.Index < r.Log.Base {
		o = &outgoing{Snapshot: r.snapshots.newest, movedAt: r.Now}
		r.snapshots.outgoing[to.ID] = o
	}
	if r.Now-o.movedAt >= r.resendAfter() {
		o.next, o.movedAt = o.received, r.Now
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
		o.movedAt = r.Now
	}
	o.received, o.next = m.Received, max(o.next, m.Received)
}

// forgetSentSnapshots drops the snapshots of followers that have the log from the newest one on,
// and of those that are silent for longer than it may take to read a state of that size.
func (r *replica) forgetSentSnapshots() {
	for id, o := range r.snapshots.outgoing {
		p := r.Progress(id)
		patience := 10*time.Second + time.Duration(len(o.State))*time.Microsecond
		if p == nil || p.Match >= r.snapshots.newest.Index || r.Now-p.HeardAt > patience {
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

// handleChunk installs the leader's snapshot when it is complete, unless the log has all of it.
func (r *replica) handleChunk(from NodeID, m InstallSnapshot) {
	s := &r.snapshots
	if m.Index > r.Commit && !r.Log.Has(m.Index, m.Term) {
		if s.incoming == nil || s.incoming.Index < m.Index {
			at := Snapshot{Index: m.Index, Term: m.Term, Config: m.Config}
			s.incoming = &incoming{Snapshot: at, chunks: map[int]int{}}
		}
		in := s.incoming
		if in.Index > m.Index {
			return // the leader has begun with a newer one since
		}
		if m.Offset-in.received < maxChunks*r.settings.ChunkBytes {
			if len(in.State) >= m.Size/64 && cap(in.State) < m.Size { // to copy more stops all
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

// checkChunk refuses what no leader can have sent.
func (r *replica) checkChunk(message core.Message) error {
	m, ok := message.Body.(InstallSnapshot)
	switch {
	case !ok:
		return nil
	case m.Index == 0 || m.Config.Index > m.Index:
		return fmt.Errorf("a snapshot at %d, with a configuration of %d", m.Index, m.Config.Index)
	case m.Offset < 0 || m.Size > MaxStateBytes || m.Offset > m.Size || len(m.Data) > m.Size-m.Offset || len(m.Data) == 0 && m.Size > 0:
		return fmt.Errorf("a chunk of %d bytes at %d of %d", len(m.Data), m.Offset, m.Size)
	}
	place := core.AppendRequest{PrevIndex: m.Index, PrevTerm: m.Term}
	return errors.Join(r.checkLeader(message), r.checkAppend(place, message.Term), validate(&m.Config))
}
