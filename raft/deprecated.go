package raft

import (
	"time"

	"maelraft/raft/core"
)

// This file restores names of release 1. The type parameters of the aliases are unused:
// a command is now a byte slice. scripts/compat/README.md lists the fields that differ.

// Config holds the settings of a node.
//
// Deprecated: Use [Settings].
type Config[C any] = Settings

// Changes is what a storage has to write.
//
// Deprecated: Use [Update].
type Changes[C any] = Update

// ProposalID identifies a proposal.
//
// Deprecated: Use [core.RequestID].
type ProposalID = core.RequestID

// VoteRequest is the body of a message.
//
// Deprecated: Use [core.VoteRequest].
type VoteRequest = core.VoteRequest

// VoteReply is the body of a message.
//
// Deprecated: Use [core.VoteReply].
type VoteReply = core.VoteReply

// AppendRequest is the body of a message.
//
// Deprecated: Use [core.AppendRequest].
type AppendRequest[C any] = core.AppendRequest

// AppendReply is the body of a message.
//
// Deprecated: Use [core.AppendReply].
type AppendReply = core.AppendReply

// SnapshotRequest is the body of a message.
//
// Deprecated: Use [InstallSnapshot].
type SnapshotRequest = InstallSnapshot

// SnapshotReply is the body of a message.
//
// Deprecated: Use [ChunkReply].
type SnapshotReply = ChunkReply

// ForwardRequest is the body of a message.
//
// Deprecated: Use [ProposeRequest].
type ForwardRequest[C any] = ProposeRequest

// Body is the type of the body of a message.
//
// Deprecated: Use any.
type Body = any

// StateMachine is what a cluster replicates.
//
// Deprecated: Use driver.StateMachine, which has the same methods.
type StateMachine[C, R any] interface {
	Apply(index Index, command C) R
	Query(query C) R
	Snapshot() []byte
	Restore(state []byte) error
}

// Capturer was a state machine that can write its snapshot in the background.
//
// Deprecated: The driver calls Snapshot instead of this method. Implement driver.Capturer.
type Capturer interface {
	Capture() func() []byte
}

// Conditional was a state machine that can answer some commands without a log entry.
//
// Deprecated: Settle is no longer called. Every command goes through the log.
type Conditional[C, R any] interface {
	Settle(command C) (result R, settled bool)
}

// Storage keeps the state of a node.
//
// Deprecated: Use driver.Storage, which has the same methods.
type Storage[C any] interface {
	Load() (Saved, error)
	Write(Update) error
	Sync() error
}

// Stager is a storage that can write a snapshot ahead of time.
//
// Deprecated: Use driver.Stager, which has the same method.
type Stager interface {
	Stage(Snapshot) error
}

// MemoryStorage is a storage in memory. The zero value is ready to use.
//
// Deprecated: Use driver.MemoryStorage.
type MemoryStorage[C any] struct{ saved Saved }

// Load returns everything that was written.
func (s *MemoryStorage[C]) Load() (Saved, error) { return s.saved, nil }

// Write applies an update.
func (s *MemoryStorage[C]) Write(u Update) error {
	s.saved = s.saved.With(u)
	return nil
}

// Sync does nothing.
func (s *MemoryStorage[C]) Sync() error { return nil }

// Errors whose causes are now reported by another refusal.
//
// Deprecated: Use the refusal that each one is set to.
var (
	ErrNoQuorum       error = ErrBehind
	ErrNotCaughtUp    error = ErrBehind
	ErrTransferring   error = ErrChanging
	ErrNotTransferred error = ErrUnreachable
)

// The former names of the refusals.
//
// Deprecated: Use the refusal that each one is set to.
const (
	RefusedNoVoter     = ErrNoVoter
	RefusedUnreachable = ErrUnreachable
	RefusedMember      = ErrMember
	RefusedNoMember    = ErrNoMember
	RefusedWitness     = ErrWitness
	RefusedBehind      = ErrBehind
	RefusedChanging    = ErrChanging
	RefusedTooFew      = ErrTooFewVoters
	RefusedTooMany     = ErrTooManyMembers
)

// Refusals that were merged with others. They are variables, so that a switch over all former
// names has no duplicate constant.
//
// Deprecated: Use the refusal that each one is set to.
var (
	RefusedBusy        = ErrChanging
	RefusedGivenUp     = ErrUnreachable
	RefusedNotCaughtUp = ErrBehind
	RefusedNoQuorum    = ErrBehind
)

// The defaults of release 1.
//
// Deprecated: Leave a field of [Settings] zero to get its current default.
const (
	DefaultMaxElectionTimeout  = 3 * time.Second
	DefaultCatchUp             = 10 * time.Second
	DefaultSnapshotEntries     = 10_000
	DefaultTrailingEntries     = 1000
	DefaultMaxAppendBytes      = 48 << 10
	DefaultMaxInflight         = 128
	DefaultMaxInflightBytes    = 4 << 20
	DefaultMaxRequests         = 16384
	DefaultMaxUncommittedBytes = 64 << 20
	DefaultMaxChunkBytes       = 48 << 10
	DefaultMaxTransferBytes    = 1 << 20
	DefaultMaxDrift            = 0.25
)
