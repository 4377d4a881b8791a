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

// send sends a snapshot to each peer that needs compacted entries.
func (s *snapshots) send() {
	for _, p := range s.Peers() {
		if p.Next <= s.Log.Base {
			s.sendTo(p)
		}
	}
}

// sendTo sends a follower the next chunks. After a loss it resumes from the offset that the
// follower last reported, which is zero if the follower has restarted.
func (s *snapshots) sendTo(to *core.Progress) {
	if s.Now-to.SentAt >= s.Heartbeat {
		to.SentAt = s.Now
		s.Send(to.ID, core.AppendRequest{}) // a heartbeat; all logs match at index 0
	}
	if s.IsSilent(to) || s.Config.Witness(to.ID) {
		return
	}
	o := s.outgoing[to.ID]
	if o == nil || o.Index < s.Log.Base || o.isOutdatedBy(&s.newest) {
		o = &outgoing{Snapshot: s.newest, window: window{since: s.Now}}
		o.retry.Reset(s.Now)
		s.outgoing[to.ID] = o
	}
	if o.reading > 0 {
		o.retry.Postpone(s.Now) // the disk is the delay, and more reads would only add to it
	}
	if s.pacing.areChunksLost(&o.retry, to.ID) {
		o.next = o.received
		o.probing = true
		o.window.hasLost = true
	}
	for o.hasRoom(o.window.size(o.received, s.settings.ChunkBytes)) {
		end := min(o.next+s.settings.ChunkBytes, o.size())
		if o.Stored == nil {
			s.Send(to.ID, o.chunk(o.next, o.State[o.next:end:end]))
		} else {
			read := ChunkRead{o.Stored, o.next, end - o.next, to.ID, o}
			s.reads = append(s.reads, read)
			o.reading++
		}
		o.next = max(end, o.received+1) // an empty state has one chunk, too
	}
}

// handlePing records a follower's reply to a ping of its transfer.
func (s *snapshots) handlePing(from NodeID, m ReadReply) {
	if o := s.outgoing[from]; o != nil {
		o.retry.RecordReply(m.Round)
	}
}

func (s *snapshots) handleChunkReply(from NodeID, m ChunkReply) {
	o := s.outgoing[from]
	if o == nil || m.Index != o.Index || m.Received < 0 || m.Received > o.size() {
		return
	}
	if p := s.Progress(from); p != nil {
		p.HeardAt = s.Now
	}
	if m.Received > o.received {
		o.retry.Reset(s.Now)
		o.window.recordProgress(s.Now, m.Received)
		o.probing = false
	}
	o.received = m.Received
	o.next = max(o.next, m.Received)
}

// forgetSent drops the transfers to followers that have caught up with the newest snapshot, or have
// been unresponsive for longer than it may take to restore a state of that size.
func (s *snapshots) forgetSent() {
	for id, o := range s.outgoing {
		p := s.Progress(id)
		timeout := 10*time.Second + time.Duration(o.size())*time.Microsecond
		if p == nil || p.Match >= s.newest.Index || s.Now-p.HeardAt > timeout {
			delete(s.outgoing, id)
		}
	}
}
