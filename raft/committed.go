package raft

import (
	"fmt"
	"log/slog"
	"time"

	"maelraft/raft/core"
)

// A node never gives up an entry that it knows to be committed. In the paper no leader can ask for
// that (Leader Completeness, §5.4), but the proof assumes that disks forget nothing. A voter that
// has lost entries can elect a leader without them, and this node's copy may then be the last.
//
//   - The node stores its commit index, so that it still knows those entries after a restart. The
//     stored index only protects them: they are applied when a leader commits them again.
//   - It does not vote for a candidate that lacks one of them. No such candidate can win among
//     correct nodes, so this delays no election.
//   - It leaves the cluster when a leader's log contradicts one of them. Refusing only that message
//     would not do, because the leader's next snapshot would replace the log.
//
// A leader whose log is too short contradicts them too, with the no-op of its term. Three cases go
// unnoticed:
//
//   - The entries were committed within commitDelay before a crash.
//   - The leader has already compacted its log beyond the node's commit index, and so shows only a
//     snapshot.
//   - The voter has also forgotten its term, and the new leader has the term of the lost entries.

// commitDelay is how long the commit index waits for an update that is written anyway.
const commitDelay = time.Second

type committed struct {
	*base
	backlog   *backlog
	snapshots *snapshots

	stored    Index         // in the storage, or in an update that has been handed out
	storable  Index         // see storableCommit
	dueAt     time.Duration // when storable is written alone; zero if it is not ahead of stored
	savedTerm Term          // the term in the storage
	warnedIn  Term          // the last term in which withholdsVote has logged
}

// ConflictError means that a leader's log contradicts an entry that the node knows to be committed.
// A voter has forgotten what it acknowledged, and the cluster is losing acknowledged commands. The
// node has failed, and has left its storage as it is: that may hold their last copy.
type ConflictError struct {
	Leader NodeID
	// Index and Term are those of the leader's entry.
	Index Index
	Term  Term
	// Commit is the last index that the node knows to be committed.
	Commit Index
}

// Error implements error.
func (e *ConflictError) Error() string {
	return fmt.Sprintf("raft: entry %d of term %d at the leader %s conflicts with this node's "+
		"log, which is committed up to entry %d", e.Index, e.Term, e.Leader, e.Commit)
}

// knownCommit returns the last index that the node has known to be committed, in any run.
func (c *committed) knownCommit() Index { return max(c.Commit, c.stored) }

// isContradictedBy reports whether a log that has an entry must lack a committed one. Terms never
// decrease along a log, which also decides some cases outside the node's committed entries.
func (c *committed) isContradictedBy(i Index, term Term) bool {
	commit := c.knownCommit()
	switch {
	case i < c.Log.Base:
		return term > c.Log.BaseTerm
	case i <= commit:
		return !c.Log.Has(i, term)
	}
	commitTerm, _ := c.Log.Term(commit)
	return term < commitTerm
}

// check returns a *ConflictError if a valid message shows that its sender leads without a committed
// entry. A leader of an earlier term may rightly lack one.
func (c *committed) check(m core.Message) error {
	if m.Term < c.Term {
		return nil
	}
	check := func(i Index, term Term) error {
		if c.isContradictedBy(i, term) {
			return &ConflictError{Leader: m.From, Index: i, Term: term, Commit: c.knownCommit()}
		}
		return nil
	}
	switch body := m.Body.(type) {
	case InstallSnapshot:
		return check(body.Index, body.Term)
	case core.AppendRequest:
		err := check(body.PrevIndex, body.PrevTerm)
		for _, e := range body.Entries {
			if err != nil || e.Index > c.knownCommit() {
				break
			}
			err = check(e.Index, e.Term)
		}
		return err
	}
	return nil
}

// withholdsVote reports whether a message asks for a vote that §5.4.1 would grant, although the
// candidate lacks a committed entry. That is no conflict: the candidate may only be a deposed
// leader whose entries were never committed (Figure 8).
func (c *committed) withholdsVote(m core.Message) bool {
	vote, isVote := m.Body.(core.VoteRequest)
	if pre, isPreVote := m.Body.(PreVoteRequest); isPreVote {
		vote, isVote = pre.Vote, true
	}
	if !isVote || m.Term < c.Term || !c.Log.UpToDate(vote.LastIndex, vote.LastTerm) {
		return false // the usual rules reply
	}
	if !c.lacksCommitted(vote) {
		return false
	}
	// A candidate may lack a leader's snapshot although no voter has forgotten anything.
	if c.warnedIn != m.Term && !c.backlog.isRestoring() {
		c.warnedIn = m.Term
		c.log(slog.LevelWarn, "no vote for a candidate that lacks committed entries: "+
			"if no leader is elected, this node may have their last copy",
			"candidate", m.From, "last", vote.LastIndex, "commit", c.knownCommit())
	}
	return true
}

// lacksCommitted reports whether a candidate lacks an entry that the node knows to be committed,
// from its own log or from the snapshot that it is restoring.
func (c *committed) lacksCommitted(vote core.VoteRequest) bool {
	if s := c.backlog.offeredSnapshot(); s != nil {
		return vote.LastIndex < s.Index || vote.LastTerm < s.Term
	}
	return vote.LastIndex < c.knownCommit() || c.isContradictedBy(vote.LastIndex, vote.LastTerm)
}

// restore resumes from a storage.
func (c *committed) restore(saved Saved) {
	c.stored = saved.Commit
	c.savedTerm = saved.Term
}

// saved records that an update is durable.
func (c *committed) saved(u *Update) {
	if u.HardState != nil {
		c.savedTerm = u.HardState.Term
	}
}

// storableCommit returns the last commit index that depends only on what is durable, so that a torn
// update cannot separate the two. It depends on the entries, or on the snapshot that has replaced
// them, and on the term: with an earlier one, the node would take a deposed leader for a conflict.
func (c *committed) storableCommit() Index {
	if c.Term == c.savedTerm && c.Log.Base <= c.snapshots.newestIndex() {
		c.storable = min(c.Commit, c.Log.Durable)
	}
	return c.storable
}

// take adds the commit index to an update that is otherwise complete. It costs a sync of its own
// only if no other update has come for commitDelay.
func (c *committed) take(u *Update) {
	if c.storableCommit() <= c.stored {
		return
	}
	if c.dueAt == 0 {
		c.dueAt = c.Now + commitDelay
	}
	if !u.Empty() || c.Now >= c.dueAt {
		u.Commit = c.storable
		c.stored = c.storable
		c.dueAt = 0
	}
}

// FinalUpdate returns an update with the commit index, or an empty one if the storage has that. The
// caller writes and syncs it when it stops, or after a [ConflictError], unless a batch has failed.
func (n *Node) FinalUpdate() (u Update) {
	n.mu.Lock()
	defer n.unlock()
	if c := &n.r.committed; c.storableCommit() > c.stored {
		u.Commit = c.storable
		c.stored = c.storable
	}
	return u
}
