package raft

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"
)

// Settings are those of a node. Zero values stand for defaults, but for ID and Members.
type Settings struct {
	ID NodeID
	// Members are the voters with which the cluster began: the same list at all nodes, also at
	// those that join later. The node stores them at its first start. From then on the stored list
	// (Saved.Members) and the configurations in the log take precedence.
	Members []NodeID
	// Seed is the only source of randomness. It should differ from node to node.
	Seed uint64

	// Leases lets the leader answer reads alone, without early commit (lease.go). The
	// leader's setting decides, so a rolling restart can turn leases on or off.
	Leases bool
	// NoEarlyCommit lets followers commit no more than the leader has told them (earlycommit.go).
	NoEarlyCommit bool
	// NoThrift makes the node ask everybody where a majority would do (thrifty.go).
	NoThrift bool

	// MinElectionTimeout and MaxElectionTimeout bound the election time-out, which follows the
	// measured round trips (timing.go). A node waits for a random time between one and two of them.
	MinElectionTimeout time.Duration
	MaxElectionTimeout time.Duration
	// Heartbeat is the longest silence of a leader: by default a third of the election time-out.
	Heartbeat time.Duration
	// FirstElection is how long the first member waits to begin the first election of a cluster.
	FirstElection time.Duration
	// CatchUp is how long new voters have to catch up (membership.go): by default 10 s.
	CatchUp time.Duration

	// SnapshotEntries and SnapshotBytes say after how much of the log the state is saved
	// (snapshots.go): by default 10,000 entries or 16 MiB, and no less than an eighth of the state.
	// TrailingBytes before it, by default 1 MiB, or that eighth if it is more, stay for others.
	SnapshotEntries int
	SnapshotBytes   int
	TrailingBytes   int
	// ChunkBytes cuts a snapshot on its way to a follower: by default 36 KiB, 48 in base64.
	ChunkBytes int

	// MaxRequestBytes, by default 64 MiB, bounds what waits on the node, each request with its size
	// and 4 KiB. It also bounds what a leader has in its log and does not know to be committed.
	// A request that exceeds it alone, or exceeds 1 GiB, fails with ErrTooLarge.
	MaxRequestBytes int

	// Log, if set, receives each change of role, term, leader and members in a line (logging.go).
	// The handler runs in the goroutine that called the node, after the node has released its mutex,
	// so it may call Status. Lines of concurrent calls may arrive in any order.
	Log *slog.Logger
}

// DefaultMinElectionTimeout leaves room for a busy processor.
const DefaultMinElectionTimeout = 100 * time.Millisecond

const maxMembers = 128 // in every list of nodes

func (s Settings) withDefaults() Settings {
	s.Members = slices.Clone(s.Members)
	s.Log = cmp.Or(s.Log, slog.New(slog.DiscardHandler))
	s.MinElectionTimeout = cmp.Or(s.MinElectionTimeout, DefaultMinElectionTimeout)
	s.MaxElectionTimeout = cmp.Or(s.MaxElectionTimeout, max(3*time.Second, s.MinElectionTimeout))
	s.CatchUp = cmp.Or(s.CatchUp, 10*time.Second)
	s.SnapshotEntries = cmp.Or(s.SnapshotEntries, 10_000)
	s.SnapshotBytes = cmp.Or(s.SnapshotBytes, 16<<20)
	s.TrailingBytes = cmp.Or(s.TrailingBytes, 1<<20)
	s.ChunkBytes = cmp.Or(s.ChunkBytes, 36<<10)
	s.MaxRequestBytes = cmp.Or(s.MaxRequestBytes, 64<<20)
	return s
}

// Validate says what is wrong with settings, or nil.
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
		notNegative("MaxRequestBytes", s.MaxRequestBytes),
		s.withDefaults().validateTimeouts(),
	)
}

func notNegative[T int | time.Duration](field string, value T) error {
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
