package driver

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"maelraft/raft"
)

// backupTerm is the term of a restored snapshot. The first leader has a later one.
const backupTerm = 1

// backup is the result of Driver.Backup.
type backup struct {
	index raft.Index
	state io.Reader
}

// StartFromBackup is Start for the first node of a new cluster, whose state is what [Driver.Backup]
// has written at the given index. The storage must be new. Later starts use Start.
//
// Settings.Members must list only this node; add the others with [Driver.Change], and they receive
// the state from it. Raft could not detect initial voters that start from different states.
//
// The new cluster must not exchange messages with the old one.
func StartFromBackup[C, R any](
	o Options[C, R], index raft.Index, state io.Reader,
) (*Driver[C, R], error) {
	if err := o.Settings.Validate(); err != nil {
		return nil, err
	}
	if !slices.Equal(o.Settings.Members, []raft.NodeID{o.Settings.ID}) {
		return nil, fmt.Errorf("driver: to restore a backup, Members must be only %q, got %q: "+
			"add the other nodes afterward", o.Settings.ID, o.Settings.Members)
	}
	if index == 0 || state == nil {
		return nil, errors.New("driver: a backup needs the index and the state from Backup")
	}
	d, err := newDriver(o, &backup{index, state})
	if err != nil {
		return nil, err
	}
	d.startLoop()
	return d, nil
}

// restoreBackup gives a backup to the state machine, and then to a storage that holds saved. It
// returns what the storage holds afterward.
func (r *Replica[C, R]) restoreBackup(
	b *backup, node raft.NodeID, saved raft.Saved,
) (raft.Saved, error) {
	if saved.Lives > 0 || saved.Term > 0 || saved.Snapshot.Index > 0 {
		return saved, errors.New("driver: a backup is restored only into a new storage, " +
			"but this one has been used")
	}
	snapshot, err := b.snapshot(node, r.stored)
	if err != nil {
		return saved, fmt.Errorf("driver: copy the backup: %w", err)
	}
	if err := r.restoreState(snapshot, node); err != nil {
		if snapshot.Stored != nil {
			_ = snapshot.Stored.Close()
		}
		return saved, fmt.Errorf("%w from the backup: %w", ErrRestore, err)
	}
	update := raft.Update{Snapshot: &snapshot, HardState: &raft.HardState{Term: backupTerm}}
	if err := writeAndSync(r.Storage, update); err != nil {
		return saved, fmt.Errorf("%w: write the backup: %w", ErrStorage, err)
	}
	return saved.With(update), nil
}

// snapshot reads the backup into memory, or into a spool if snapshots are streamed.
func (b *backup) snapshot(voter raft.NodeID, stored *storedSnapshots) (s raft.Snapshot, err error) {
	s.Index, s.Term, s.Config.Voters = b.index, backupTerm, []raft.NodeID{voter}
	if stored == nil {
		s.State, err = io.ReadAll(b.state)
		return s, err
	}
	spool, err := stored.fill(s, func(w io.Writer) error {
		_, err := io.Copy(w, b.state)
		return err
	})
	if err != nil {
		return s, err
	}
	s.Stored, stored.open = spool, append(stored.open, spool)
	return s, nil
}
