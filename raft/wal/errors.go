package wal

import (
	"errors"
	"fmt"
	"strings"
)

// ErrLocked means that another process uses the directory.
var ErrLocked = errors.New("another process uses this data directory")

// withPath returns an error of the file system as one of this package that names the file.
func withPath(path string, err error) error {
	if strings.Contains(err.Error(), path) {
		return fmt.Errorf("wal: %w", err)
	}
	return fmt.Errorf("wal: %s: %w", path, err)
}

// wayBack begins the advice for a node whose log is damaged or missing. Only a majority can remove
// a member, and without one the directory may have the last copy of the data.
const wayBack = "if the other nodes are a majority and sound, remove this node from the cluster, " +
	"and let a new one join with an empty directory. Otherwise build a new cluster from "

const wayBackFromDamage = wayBack + "the best directory or a backup, and keep this directory: " +
	"'inspect' shows what 'backup --offline --salvage' can rescue from it"

// DamageError reports corruption in a part of a file that no crash can have torn. The file is left
// unchanged.
type DamageError struct {
	// File is the file's path, and Offset the start of the record that cannot be read.
	File   string
	Offset int64
	// Why describes the corruption.
	Why string
}

// Error says where the damage is and what to do, in one line.
func (e *DamageError) Error() string {
	return fmt.Sprintf("wal: %s is damaged at byte %d: %s. Nothing was changed. "+
		"The data from there on was durable and may have been acknowledged to other nodes, "+
		"so this node must not run without it: %s", e.File, e.Offset, e.Why, wayBackFromDamage)
}

// ErrDeleted means that a directory once had a log, and no longer has one. The error of an open
// Storage matches it if the log has been deleted or cut, or the directory is gone.
var ErrDeleted = errors.New("the log of this node has been deleted, including its vote and the " +
	"entries that it acknowledged: " + wayBack + "the directory of another node, or a backup")

// lostError is a failure of an open Storage that matches ErrDeleted.
type lostError struct{ error }

func (lostError) Is(target error) bool { return target == ErrDeleted }

// deletedError returns ErrDeleted for a directory. The number of the missing file is not known.
func deletedError(dir FS) error { return withPath(dir.Path(prefix+"*"), ErrDeleted) }

// IdentityError reports that a directory belongs to another node or cluster.
type IdentityError struct {
	// Dir is the directory. What names the field that differs, "node" or "cluster". Found is the
	// stored value, and Want the caller's.
	Dir, What, Found, Want string
}

// Error names the directory's node or cluster, in one line.
func (e *IdentityError) Error() string {
	return fmt.Sprintf("wal: data directory %s belongs to %s %q, not to %q: nothing was changed; "+
		"correct the name of the %[2]s, or give another directory", e.Dir, e.What, e.Found, e.Want)
}
