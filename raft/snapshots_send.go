package raft

import (
	"time"

	"maelraft/raft/core"
)

// The leader's side of a snapshot transfer (snapshots.go).

// outgoing is a snapshot transfer to a follower.
type outgoing struct {
	Snapshot
	received   int // the length of the prefix that the follower has acknowledged
	next       int // the offset of the next chunk to send
	reading    int // the ChunkReads that are outstanding
	progressAt time.Duration
}

// chunk returns the message with a part of the state.
func (o *outgoing) chunk(offset int, data []byte) InstallSnapshot {
	return InstallSnapshot{o.Index, o.Term, o.Config, o.size(), offset, data}
}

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
	if o.reading > 0 {
		o.progressAt = r.Now // the disk is the delay, and more reads would only add to it
	}
	if r.Now-o.progressAt >= r.resendAfter() {
		o.next, o.progressAt = o.received, r.Now
	}
	for o.next == o.received || o.next < o.size() && o.next-o.received < maxChunks*r.settings.ChunkBytes {
		end := min(o.next+r.settings.ChunkBytes, o.size())
		if o.Stored == nil {
			r.Send(to.ID, o.chunk(o.next, o.State[o.next:end:end]))
		} else {
			read := ChunkRead{o.Stored, o.next, end - o.next, to.ID, o}
			r.snapshots.reads, o.reading = append(r.snapshots.reads, read), o.reading+1
		}
		o.next = max(end, o.received+1) // an empty state has one chunk, too
	}
}

func (r *replica) handleChunkReply(from NodeID, m ChunkReply) {
	o := r.snapshots.outgoing[from]
	if o == nil || m.Index != o.Index || m.Received < 0 || m.Received > o.size() {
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
		timeout := 10*time.Second + time.Duration(o.size())*time.Microsecond
		if p == nil || p.Match >= r.snapshots.newest.Index || r.Now-p.HeardAt > timeout {
			delete(r.snapshots.outgoing, id)
		}
	}
}
