package raft

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"
)

// Settings configure a node. ID and Members are required; any other zero field selects its default.
type Settings struct {
	ID NodeID
	// Members are the initial voters of the cluster: the same list at all nodes, including those
	// that join later. The node stores them at its first start. From then on the stored list
	// (Saved.Members) and the configurations in the log take precedence.
	Members []NodeID
	// Seed is the only source of randomness of a Node. It should differ for each node, so that
	// their elections do not collide, and for each start. A driver.Driver numbers its requests at
	// random, whatever the seed (rollback.go).
	Seed uint64
	// Start says what the caller knows about a node whose storage is empty.
	Start Start

	// Leases lets the leader serve reads without a round trip, and disables early commit
	// (lease.go). The leader's setting decides, so a rolling restart can turn leases on or off.
	Leases bool
	// NoEarlyCommit keeps followers from committing entries by themselves (earlycommit.go).
	NoEarlyCommit bool
	// NoThrift requests replies from all voters, even where a majority suffices (pacing.go).
	NoThrift bool

	// MinElectionTimeout and MaxElectionTimeout bound the election timeout, which adapts to the
	// measured round trips (pacing.go). A node waits for a random time between one and two
	// timeouts. The defaults are 100 ms and 3 s.
	MinElectionTimeout time.Duration
	MaxElectionTimeout time.Duration
	// Heartbeat is the heartbeat interval. The default is a third of the election timeout.
	Heartbeat time.Duration
	// FirstElection is how long the first of Members waits before a new cluster's first election.
	FirstElection time.Duration
	// CatchUp is how long new voters have to catch up (membership.go): by default 10 s.
	CatchUp time.Duration

	// SnapshotEntries and SnapshotBytes trigger a snapshot when the log has grown by either amount
	// (snapshots.go): by default 10,000 entries or 16 MiB. The log must also have grown by an
	// eighth of the state's size. TrailingBytes is how much of the log is kept for slow followers
	// after a snapshot: by default 1 MiB, and at least an eighth of the state's size. Package
	// driver also takes a snapshot when the state has halved, if that frees SnapshotBytes/16. To
	// turn snapshots off, set both beyond what the log will reach.
	SnapshotEntries int
	SnapshotBytes   int
	TrailingBytes   int
	// ChunkBytes is the size of a snapshot chunk: by default 36 KiB, which is 48 KiB in base64.
	ChunkBytes int
	// StreamSnapshots makes package driver stream snapshots instead of holding them in memory. The
	// state machine must then be a driver.Streamer, and the storage a driver.Spooler. Their methods
	// alone do not turn streaming on, because a type may have them only by embedding another.
	StreamSnapshots bool
	// MaxStateBytes is the largest snapshot that the node accepts from a leader. The default is
	// 64 GiB if snapshots are streamed to the storage, and otherwise the constant MaxStateBytes.
	// Give all nodes the same value: with peers, package driver stores no larger snapshot.
	MaxStateBytes int64

	// MaxRequestBytes, by default 64 MiB, limits the pending requests of a node, each counted as
	// its size plus 4 KiB. It also limits the uncommitted part of a leader's log, and the work that
	// package driver queues for the state machine. A request that exceeds it alone, or exceeds
	// 1 GiB, fails with ErrTooLarge.
	MaxRequestBytes int

	// Log, if set, receives each change of role, term, leader and members in a line (logging.go).
	// The handler runs in the goroutine that called the node, after the node has released its mutex,
	// so it may call Status. Lines of concurrent calls may arrive in any order.
	Log *slog.Logger
}

// Start says whether a node has run before. It matters only if the node's storage is empty.
type Start int

const (
	// UnknownStart makes the node ask the other voters before it votes (recovery.go). A new cluster
	// therefore elects its first leader once all initial voters are up.
	UnknownStart Start = iota
	// FirstStart says that no node with this ID has run in this cluster on another storage. The node
	// votes at once, so a majority can start a new cluster. If the claim is untrue, the cluster may
	// lose acknowledged commands.
	FirstStart
	// Restart says that the node has run before. It asks as with UnknownStart, but never takes the
	// cluster for a new one, not even if all nodes have lost their storage.
	Restart
)

// DefaultMinElectionTimeout allows for scheduling delays on a busy machine.
const DefaultMinElectionTimeout = 100 * time.Millisecond

// DefaultSnapshotBytes is the default of Settings.SnapshotBytes.
const DefaultSnapshotBytes = 16 << 20

// DefaultMaxRequestBytes is the default of Settings.MaxRequestBytes.
const DefaultMaxRequestBytes = 64 << 20

const maxMembers = 128 // in every list of nodes

func (s Settings) withDefaults() Settings {
	s.Members = slices.Clone(s.Members)
	s.Log = cmp.Or(s.Log, slog.New(slog.DiscardHandler))
	s.MinElectionTimeout = cmp.Or(s.MinElectionTimeout, DefaultMinElectionTimeout)
	s.MaxElectionTimeout = cmp.Or(s.MaxElectionTimeout, max(3*time.Second, s.MinElectionTimeout))
	s.CatchUp = cmp.Or(s.CatchUp, 10*time.Second)
	s.SnapshotEntries = cmp.Or(s.SnapshotEntries, 10_000)
	s.SnapshotBytes = cmp.Or(s.SnapshotBytes, DefaultSnapshotBytes)
	s.TrailingBytes = cmp.Or(s.TrailingBytes, 1<<20)
	s.ChunkBytes = cmp.Or(s.ChunkBytes, 36<<10)
	s.MaxRequestBytes = cmp.Or(s.MaxRequestBytes, DefaultMaxRequestBytes)
	return s
}

// Validate returns an error that names the first invalid setting, or nil.
func (s Settings) Validate() error {
	if s.ID == "" {
		return errors.New("raft: ID must not be empty")
	}
	if len(s.Members) == 0 {
		return errors.New("raft: Members must not be empty")
	}
	if err := checkNodes(s.Members); err != nil {
		return fmt.Errorf("raft: Members %w", err)
	}
	if s.Start < UnknownStart || s.Start > Restart {
		return fmt.Errorf("raft: Start must be UnknownStart, FirstStart or Restart, got %d", s.Start)
	}
	return cmp.Or(
		notNegative("MinElectionTimeout", s.MinElectionTimeout),
		notNegative("MaxElectionTimeout", s.MaxElectionTimeout),
		notNegative("Heartbeat", s.Heartbeat),
		notNegative("FirstElection", s.FirstElection),
		notNegative("CatchUp", s.CatchUp),
		notNegative("SnapshotEntries", s.SnapshotEntries),
		notNegative("SnapshotBytes", s.SnapshotBytes),
		notNegative("TrailingBytes", s.TrailingBytes),
		notNegative("ChunkBytes", s.ChunkBytes),
		notNegative("MaxStateBytes", s.MaxStateBytes),
		notNegative("MaxRequestBytes", s.MaxRequestBytes),
		s.withDefaults().validateTimeouts(),
	)
}

func notNegative[T int | int64 | time.Duration](field string, value T) error {
	if value < 0 {
		return fmt.Errorf("raft: %s must not be negative, got %v", field, value)
	}
	return nil
}

// validateTimeouts checks the timeouts against each other. The defaults must have been filled in.
func (s Settings) validateTimeouts() error {
	least := s.MinElectionTimeout
	switch {
	case least < time.Millisecond:
		return fmt.Errorf("raft: MinElectionTimeout must be at least 1ms, got %v", least)
	case s.MaxElectionTimeout < least:
		return fmt.Errorf(
			"raft: MaxElectionTimeout must be at least MinElectionTimeout (%v), got %v",
			least, s.MaxElectionTimeout)
	case s.Heartbeat > least/2:
		return fmt.Errorf("raft: Heartbeat must be at most half of MinElectionTimeout (%v), got %v",
			least, s.Heartbeat)
	}
	return nil
}
