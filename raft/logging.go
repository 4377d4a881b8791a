package raft

import (
	"log/slog"
	"slices"
)

// A node logs changes of its role, term and leader, committed configurations, and snapshots that it
// installs. The log handler is user code: it may block, or call the node. Lines are therefore
// queued while the mutex is held, and Node.unlock passes them to the handler.

// logLine is a line that has not been passed to the handler yet.
type logLine struct {
	level   slog.Level // LevelInfo or LevelWarn
	message string
	args    []any
}

// log queues a line. The node must not modify the arguments afterward.
func (b *base) log(level slog.Level, message string, args ...any) {
	b.logLines = append(b.logLines, logLine{level, message, args})
}

// unlock releases the mutex, and then passes the queued lines to the log handler.
func (n *Node) unlock() {
	lines := n.r.logLines
	if lines == nil {
		n.mu.Unlock()
		return
	}
	n.r.logLines = nil
	logger := n.r.settings.Log
	n.mu.Unlock()
	for _, line := range lines {
		if line.level == slog.LevelWarn {
			logger.Warn(line.message, line.args...)
		} else {
			logger.Info(line.message, line.args...)
		}
	}
}

// logRole logs the node's new role, and its cause (causes.go).
func (r *replica) logRole() {
	role, leader := r.role()
	r.log(slog.LevelInfo, string(role), "term", r.Term, "leader", leader,
		"last", r.Log.Last(), "commit", r.Commit, "cause", r.causes.take())
}

// logIgnoredMembers warns if Settings.Members differs from the stored initial voters.
func (r *replica) logIgnoredMembers(configured, stored []NodeID) {
	sorted := func(ids []NodeID) []NodeID { return slices.Sorted(slices.Values(ids)) }
	if !slices.Equal(sorted(configured), sorted(stored)) {
		r.log(slog.LevelWarn, "ignoring Settings.Members: the storage has other initial voters",
			"configured", configured, "stored", stored)
	}
}

// logBatch logs the snapshot that a batch installs, and the membership changes that it
// commits.
func (r *replica) logBatch(b *Batch) {
	if s := b.Restore; s != nil {
		r.log(slog.LevelInfo, "snapshot installed",
			"term", s.Term, "index", s.Index, "bytes", s.Size(), "voters", s.Config.Voters)
	}
	for _, e := range b.Committed {
		if g := e.Config; g != nil && g.String() != r.ConfigAt(e.Index-1).String() {
			r.log(slog.LevelInfo, "members", "term", e.Term, "index", e.Index,
				"voters", g.Voters, "outgoing", g.Outgoing, "learners", g.Learners)
		}
	}
}
