package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"maelraft/internal/base/datadir"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/join"
	"maelraft/maelstrom/internal/server/mesh"
)

// This file decides whether a node may start from its data directory, and records the start there.

// directory is a node's data directory, which this process has locked.
type directory struct {
	path   string
	hasLog bool
	member string // see Own.Member
}

// unusableError says that a directory must not serve as the member to which it has belonged.
type unusableError struct{ error }

func (e unusableError) Unwrap() error { return e.error }

// explainDamage adds the way back to the error for a damaged or missing file. It returns any other
// error as it is.
func explainDamage(err error, hasLog, cannotJoin bool) error {
	if !errors.As(err, new(*datadir.DamageError)) {
		return err
	}
	log := "'maelraft backup --offline --allow-removed' still reads the log"
	if !hasLog {
		log = "This directory has no readable log (log-*)"
	}
	return unusableError{fmt.Errorf("%w. This node must not run without that file: %s. %s",
		err, backend.Advice(cannotJoin), log)}
}

// lockDirectory locks the directory of an Own. Nothing in it may be changed before that.
func (o Options) lockDirectory(own Own) (d directory, err error) {
	d = directory{path: o.OwnDir(), hasLog: len(own.Founders) > 0, member: own.Member}
	if own.Lock != nil {
		d.hasLog, err = own.Lock()
	}
	return d, err
}

// openDirectory completes the configuration from the node's directory. through is --join, and place
// the node's index in --peers, or -1 without that flag. A directory with a log stays unchanged
// until that has been read; see member.beginRun.
func (cfg *config) openDirectory(d directory, through []string, place int) (err error) {
	defer func() { err = explainDamage(err, d.hasLog, cfg.cannotJoin) }()
	// A node without a log that joins is a new incarnation, which no conflict concerns, or has lost
	// its log and is refused for that.
	if joinsAnew := !d.hasLog && len(through) > 0; !joinsAnew {
		if err := mesh.CheckConflict(d.path, through); err != nil {
			return unusableError{err}
		}
	}
	if err := cfg.readFiles(d); err != nil {
		return err
	}
	cfg.place = place
	if place < 0 {
		cfg.place = cfg.identity.Place
	}
	cfg.awaitsLog = d.hasLog
	if cfg.awaitsLog {
		return nil
	}
	return cfg.saveRun()
}

// readFiles reads and checks the files beside the log. It writes nothing.
func (cfg *config) readFiles(d directory) (err error) {
	if cfg.identity, err = mesh.LoadIdentity(d.path, join.RecordFile); err != nil {
		return err
	}
	if err := cmp.Or(cfg.checkLog(d), cfg.checkRecord(d), cfg.checkRecordSum(d)); err != nil {
		return err
	}
	cfg.lineage, err = mesh.OpenLineage(cfg.identity, cfg.addresses[cfg.name], d.hasLog)
	return err
}

// CheckFiles returns an error if Serve would refuse a directory because a file beside the log is
// damaged, or because any file is missing. member and founders are those of [Own], and are empty if
// there is no log. It changes nothing, and accepts a directory that Serve has never used.
func CheckFiles(path, member string, founders []string) error {
	d := directory{path, member != "", member}
	cfg := config{name: "this node", addresses: map[string]string{}, own: &Own{Founders: founders}}
	if err := mesh.CheckConflict(path, nil); errors.As(err, new(*datadir.DamageError)) {
		return explainDamage(err, d.hasLog, cfg.cannotJoin)
	}
	if err := cfg.readFiles(d); err != nil {
		return explainDamage(err, d.hasLog, cfg.cannotJoin)
	}
	record, err := join.ReadRecord(path)
	if record == nil {
		return err
	}
	cfg.name, cfg.linkName = record.Name, record.Cluster
	return cfg.resumeJoin(record, path)
}

// checkRecord returns an error if the log is that of a node that has joined, and the record of that
// is missing.
func (cfg *config) checkRecord(d directory) error {
	if !join.HasJoined(d.member) || datadir.Exists(d.path, join.RecordFile) {
		return nil
	}
	err := &datadir.DamageError{Path: filepath.Join(d.path, join.RecordFile)}
	if cfg.identity.IsNew() {
		return fmt.Errorf("%w, and so are identity.json and lineage.json", err)
	}
	return err
}

// checkRecordSum returns an error if the record of a join has lost its checksum. recordStart adds
// that before the identity lists the file. The lineage has no such rule: a node runs even if it
// cannot rewrite that file, and an earlier version rewrites it before it refuses the log.
func (cfg *config) checkRecordSum(d directory) error {
	if !slices.Contains(cfg.identity.Files, join.RecordFile) {
		return nil
	}
	if record, err := join.ReadRecord(d.path); record == nil || record.HasChecksum() {
		return err
	}
	path := filepath.Join(d.path, join.RecordFile)
	return &datadir.DamageError{Path: path, Err: datadir.ErrNoChecksum}
}

// checkLog returns an error if an initial voter has lost its log, and with it its votes and
// entries. resumeJoin has the same rule for a node that has joined.
func (cfg *config) checkLog(d directory) error {
	record, err := join.ReadRecord(d.path)
	if err == nil && record == nil && !d.hasLog && cfg.identity.HasHadLog() {
		return cfg.lostLogError(d.path)
	}
	return err
}

func (cfg *config) lostLogError(dir string) error {
	err := fmt.Errorf("%s has run as a member, and %s has no readable log (log-*): "+
		"if its data is lost, %s", cfg.name, dir, backend.Advice(cfg.cannotJoin))
	return unusableError{err}
}

// saveRun stores the node's identity, its new run and its address.
func (cfg *config) saveRun() error {
	if err := cfg.identity.SaveIfNew(); err != nil {
		return err
	}
	if err := cfg.extendLineage(); err != nil {
		return err
	}
	// A later start without --peers needs the location.
	return cfg.identity.SetLocation(cfg.addresses[cfg.name], cfg.place)
}

// extendLineage stores a run of the node, and whether it has moved.
func (cfg *config) extendLineage() error {
	if err := cfg.lineage.SaveMove(); err != nil {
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

// beginRun stores the run of a node whose log has proved sound, and allows its links. A peer that
// has met this run refuses every other copy of the directory, so a damaged copy must have no link.
func (m *member) beginRun() error {
	if m.mayLink() {
		return nil
	}
	if err := m.saveRun(); err != nil {
		return err
	}
	close(m.begun)
	return nil
}

// beginRunEarly is beginRun for a node that must meet its peers before it can open its log, as a
// restored one must. It reads the log an extra time.
func (m *member) beginRunEarly() error {
	if m.mayLink() || m.mesh.KnowsCluster() {
		return nil
	}
	if m.own.CheckLog != nil {
		if err := m.own.CheckLog(); err != nil {
			return fmt.Errorf("the node cannot start: %w", err)
		}
	}
	return m.beginRun()
}

// mayLink reports whether the node's run has begun.
func (m *member) mayLink() bool {
	select {
	case <-m.begun:
		return true
	default:
		return false
	}
}

// runLinks dials the peers from the beginning of the run until the context ends.
func (m *member) runLinks(ctx context.Context) {
	select {
	case <-m.begun:
		m.mesh.Run(ctx)
	case <-ctx.Done():
	}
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
	if err := m.mesh.ClearOldConflict(); err != nil {
		return err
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
	if cfg.bootstrap || len(cfg.own.Founders) > 0 {
		return nil
	}
	o.ID = cfg.nodes[0]
	fork, err := mesh.ReadFork(o.OwnDir())
	if err != nil {
		return err
	}
	return cfg.lineage.AdoptFork(fork)
}
