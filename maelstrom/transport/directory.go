package transport

import (
	"errors"
	"fmt"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/base/datadir"
	"maelraft/maelstrom/internal/server/join"
	"maelraft/maelstrom/internal/server/mesh"
)

// This file decides whether a node may start from its data directory, and records the start there.

// directory is a node's data directory, which this process has locked.
type directory struct {
	path   string
	hasLog bool
}

// unusableError says that a directory must not serve as the member to which it has belonged.
type unusableError struct{ error }

func (e unusableError) Unwrap() error { return e.error }

// lostDataAdvice is the way back for a member whose directory is incomplete.
const lostDataAdvice = "if its data is lost, run 'maelraft member remove', " +
	"and join with an empty directory"

// explainDamage adds the way back to the error for a damaged or missing file. It returns any other
// error as it is.
func explainDamage(err error) error {
	if !errors.As(err, new(*datadir.DamageError)) {
		return err
	}
	return unusableError{fmt.Errorf("%w. This node must not run without that file: run 'maelraft "+
		"member remove', and join with an empty directory. If the other members are no majority, "+
		"'maelraft backup --offline --allow-removed' still reads the log", err)}
}

// lockDirectory locks the directory of an Own. Nothing in it may be changed before that.
func (o Options) lockDirectory(own Own) (d directory, err error) {
	d = directory{path: o.OwnDir(), hasLog: len(own.Founders) > 0}
	if own.Lock != nil {
		d.hasLog, err = own.Lock()
	}
	return d, err
}

// openDirectory completes the configuration from the node's directory. through is --join, and place
// the node's index in --peers, or -1 without that flag.
func (cfg *config) openDirectory(d directory, through []string, place int) (err error) {
	defer func() { err = explainDamage(err) }()
	// A node without a log that joins is a new incarnation, which no conflict concerns, or has lost
	// its log and is refused for that.
	if joinsAnew := !d.hasLog && len(through) > 0; !joinsAnew {
		if err := mesh.CheckConflict(d.path, through); err != nil {
			return unusableError{err}
		}
	}
	cfg.dir = d.path
	if cfg.identity, err = mesh.OpenIdentity(d.path, join.RecordFile); err != nil {
		return err
	}
	address := cfg.addresses[cfg.name]
	if cfg.own.Start != nil {
		if err := cfg.checkLog(d); err != nil {
			return err
		}
		if err := cfg.openLineage(d, address); err != nil {
			return err
		}
	}
	if place < 0 {
		place = cfg.identity.Place
	}
	return cfg.identity.SetLocation(address, place) // for a later start without --peers
}

// checkLog returns an error if an initial voter has lost its log, and with it its votes and
// entries. resumeJoin has the same rule for a node that has joined.
func (cfg *config) checkLog(d directory) error {
	record, err := join.ReadRecord(d.path)
	if err == nil && record == nil && !d.hasLog && cfg.identity.HasHadLog() {
		return lostLogError(cfg.name, d.path)
	}
	return err
}

func lostLogError(name, dir string) error {
	return unusableError{fmt.Errorf(
		"%s has run as a member, and %s has no readable log (log-*): %s", name, dir, lostDataAdvice)}
}

// openLineage begins a run of an in-process node.
func (cfg *config) openLineage(d directory, address string) (err error) {
	if cfg.lineage, err = mesh.OpenLineage(cfg.identity, address, d.hasLog); err != nil {
		return err
	}
	if err := cfg.lineage.StartRun(); err != nil {
		if cfg.lineage.HasMoved() {
			return fmt.Errorf("%s cannot store that it has moved: %w", cfg.name, err)
		}
		cfg.log.Warn("this start could not be saved", "error", err)
	}
	return nil
}

// recordStart stores that the node has a log, and finds out whether it has moved alone. The node
// must not receive a message before that.
func (m *member) recordStart(node backend.Backend) error {
	if m.joining != nil && m.joining.record != nil {
		if err := m.joining.record.MarkStarted(m.joining.store); err != nil {
			return err
		}
	}
	if m.lineage == nil {
		return nil
	}
	if m.mesh.Conflict() == nil { // one that is left did not apply to this start
		if err := mesh.ClearConflict(m.dir); err != nil {
			return err
		}
	}
	if err := m.identity.MarkStarted(); err != nil {
		return fmt.Errorf("%s cannot store that it has started; the same command goes on: %w",
			m.name, err)
	}
	// A node of a local cluster has not asked its peers, and those that join need to know.
	if started, ok := node.(joinable); ok && !m.bootstrap {
		if _, err := m.mesh.Adopt(started.InitialVoters(), m.mesh.Fork()); err != nil {
			return err
		}
	}
	return m.mesh.Locate()
}

// inheritFork gives a new node of a local cluster the fork of the others. Such a node does not wait
// to meet its peers, and the parent has started those that have data before it.
func (o Options) inheritFork(cfg *config) error {
	if cfg.bootstrap || cfg.lineage == nil || len(cfg.own.Founders) > 0 {
		return nil
	}
	o.ID = cfg.nodes[0]
	fork, err := mesh.ReadFork(o.OwnDir())
	if err != nil {
		return err
	}
	return cfg.lineage.AdoptFork(fork)
}
