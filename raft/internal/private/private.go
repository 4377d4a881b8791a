// Package private gives package driver the methods of raft.Node that are not part of the API, and
// so need not keep working for users. Package raft sets the variables when it is initialized. Their
// types are in the comments, because this package cannot import raft.
package private

var (
	// SetNonce is a func(*raft.Node, uint64).
	SetNonce any
	// OverdueLog is a func(*raft.Node) (raft.Snapshot, []raft.Entry).
	OverdueLog any
)
