package raft

import "errors"

// ErrFull means that a storage has no space for an Update and has written none of it. The write can
// be retried.
var ErrFull = errors.New("raft: no room in the storage")

// Saved is what a storage holds from earlier runs of a node: Figure 2's persistent state,
// and the snapshot. A run lasts from a start of the node to its next stop or crash.
type Saved struct {
	HardState
	Snapshot Snapshot
	Entries  []Entry // from the index after the snapshot on
	Lives    uint64  // the number of the last run; zero for a new storage

	// Members are the initial voters, as the node was first given them. They take precedence over
	// Settings.Members. They are nil if the storage is new, or has not recorded them.
	Members []NodeID
	// LeaseFree says that the node has made no lease promise that could outlast a restart. False is
	// the safe value for a storage that does not record it: the restarted node then withholds its
	// vote for a second (lease.go).
	LeaseFree bool
	// Commit is an index that the node knew to be committed. It never gives up the entries up to
	// there (committed.go). Zero is valid for a storage that does not record it.
	Commit Index
}

// Snapshot is the state of the state machine after it has applied a prefix of the log.
type Snapshot struct {
	Index  Index // lastIncludedIndex
	Term   Term  // lastIncludedTerm
	Config Configuration
	State  []byte // empty at a witness
	// Stored, if set, takes the place of State (snapshots_stored.go). It is set only if the node's
	// caller has put it there.
	Stored StoredState
}

// Update is what a batch writes to the storage.
type Update struct {
	HardState *HardState // nil if it has not changed
	Snapshot  *Snapshot  // nil if there is no new one; it comes before the entries
	Entries   []Entry
	Lives     uint64 // the number of the new run; zero if it has not changed

	Members   []NodeID // the initial voters; nil if the storage has them already
	LeaseFree *bool    // the new value of Saved.LeaseFree; nil if it has not changed
	// Commit is the new value of Saved.Commit; zero if it has not changed. It covers only entries
	// that were durable before this update, so a torn update cannot leave it beyond the log.
	Commit Index
}

// Empty reports whether there is nothing to write.
func (u *Update) Empty() bool {
	if u.HardState != nil || u.Snapshot != nil || len(u.Entries) > 0 {
		return false
	}
	return u.Lives == 0 && u.Members == nil && u.LeaseFree == nil && u.Commit == 0
}

// With returns the contents of a storage after an update has been written.
func (s Saved) With(c Update) Saved {
	if c.HardState != nil {
		s.HardState = *c.HardState
	}
	s.Lives = max(s.Lives, c.Lives)
	s.Commit = max(s.Commit, c.Commit)
	if c.Members != nil {
		s.Members = c.Members
	}
	if c.LeaseFree != nil {
		s.LeaseFree = *c.LeaseFree
	}
	if c.Snapshot != nil {
		at := int(c.Snapshot.Index - s.Snapshot.Index)
		if at < 1 || at > len(s.Entries) || s.Entries[at-1].Term != c.Snapshot.Term {
			at = len(s.Entries)
		}
		s.Entries = append(make([]Entry, 0, len(s.Entries)), s.Entries[at:]...)
		s.Snapshot = *c.Snapshot
	}
	if len(c.Entries) > 0 {
		keep := c.Entries[0].Index - 1 - s.Snapshot.Index
		s.Entries = append(s.Entries[:keep], c.Entries...)
	}
	return s
}
