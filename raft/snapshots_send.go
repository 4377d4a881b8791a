package raft

import (
	"time"

	"maelraft/raft/core"
)

// The leader's side of a snapshot transfer (snapshots.go).

// outgoing is a snapshot transfer to a follower.
type outgoing struct {
	Snapshot
	received int // the length of the prefix that the follower has acknowledged
	next     int // the offset of the next chunk to send
	reading  int // the ChunkReads that are outstanding
	retry    retryTimer
	window   window
	// probing is set from a loss until the next progress. Meanwhile one chunk is in flight, because
	// the follower may have buffered those after it.
	probing bool
}

// hasRoom reports whether another chunk may be sent, given the bytes that may be in flight.
func (o *outgoing) hasRoom(window int) bool {
	if o.next == o.received {
		return true // nothing is in flight
	}
	return !o.probing && o.next < o.size() && o.next-o.received < window
}

// isOutdatedBy reports whether the state has shrunk so much that it is faster to start over with a
// newer snapshot. Each such start at least halves what is left to send, so the transfer ends.
func (o *outgoing) isOutdatedBy(newest *Snapshot) bool {
	return newest.size() < (o.size()-o.received)/2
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

// sendSnapshot sends a follower the next chunks. After a loss it resumes from the offset that the
// follower last reported, which is zero if the follower has restarted.
func (r *replica) sendSnapshot(to *core.Progress) {
	if r.Now-to.SentAt >= r.Heartbeat {
		to.SentAt = r.Now
		r.Send(to.ID, core.AppendRequest{}) // a heartbeat; all logs match at index 0
	}
	if r.IsSilent(to) || r.Config.Witness(to.ID) {
		return
	}
	o := r.snapshots.outgoing[to.ID]
	if o == nil || o.Index < r.Log.Base || o.isOutdatedBy(&r.snapshots.newest) {
		o = &outgoing{Snapshot: r.snapshots.newest, window: window{since: r.Now}}
		o.retry.Reset(r.Now)
		r.snapshots.outgoing[to.ID] = o
	}
	if o.reading > 0 {
		o.retry.Postpone(r.Now) // the disk is the delay, and more reads would only add to it
	}
	if r.pacing.areChunksLost(&o.retry, to.ID) {
		o.next = o.received
		o.probing = true
		o.window.hasLost = true
	}
	for o.hasRoom(o.window.size(o.received, r.settings.ChunkBytes)) {
		end := min(o.next+r.settings.ChunkBytes, o.size())
		if o.Stored == nil {
			r.Send(to.ID, o.chunk(o.next, o.State[o.next:end:end]))
		} else {
			read := ChunkRead{o.Stored, o.next, end - o.next, to.ID, o}
			r.snapshots.reads = append(r.snapshots.reads, read)
			o.reading++
		}
		o.next = max(end, o.received+1) // an empty state has one chunk, too
	}
}

// handleSnapshotPing records a follower's reply to a ping of its transfer.
func (r *replica) handleSnapshotPing(from NodeID, m ReadReply) {
	if o := r.snapshots.outgoing[from]; o != nil {
		o.retry.RecordReply(m.Round)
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
		o.retry.Reset(r.Now)
		o.window.recordProgress(r.Now, m.Received)
		o.probing = false
	}
	o.received = m.Received
	o.next = max(o.next, m.Received)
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
