package storage

import (
	"fmt"
	"path/filepath"

	"maelraft/internal/base/datadir"
	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/internal/server"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// This file explains a command line that does not fit the data in a directory.

// OwnerOf returns the identity in the log of a directory, or the zero value if none is readable.
func OwnerOf(path string) wal.Identity {
	dir, err := wal.Dir(path)
	if err != nil {
		return wal.Identity{}
	}
	identity, err := wal.Whose(dir)
	if err != nil {
		return wal.Identity{}
	}
	return identity
}

// checkOwnerReadable returns an error if a directory has a log whose identity cannot be read. Such
// a directory must not pass for an empty one.
func checkOwnerReadable(path string) error {
	dir, err := wal.Dir(path)
	if err != nil {
		return err
	}
	if _, err := dir.List(); err != nil {
		return nil // it may not exist yet; the code that uses it reports any other cause
	}
	_, err = wal.Whose(dir)
	return err
}

// CheckServedLog is checkOwnerReadable for a node of serve. A program of --bin runs even if the log
// of its services is damaged.
func CheckServedLog(t server.Options) error {
	if t.Bin != "" {
		return nil
	}
	return checkOwnerReadable(t.OwnDir())
}

// CheckParentDir rejects a --data-dir that is the node's own directory: the node would begin again
// in an empty one inside it. If that inner directory has a log, the node has been running there.
func CheckParentDir(t server.Options) error {
	if datadir.IsTemplate(t.DataDir) || OwnerOf(t.NodeDir()).Node != "" {
		return nil
	}
	if raft.NodeID(OwnerOf(t.DataDir).Node).Name() != t.ID {
		return checkOwnerReadable(t.DataDir)
	}
	remedy := "move its files to " + t.NodeDir()
	if path := filepath.Clean(t.DataDir); filepath.Base(path) == t.ID {
		remedy = "use --data-dir " + filepath.Dir(path)
	}
	return fmt.Errorf("%s holds the data of %s, but --data-dir names the parent of a node's "+
		"directory: %s", t.DataDir, t.ID, remedy)
}

// CheckRestoreFinished keeps a server from starting in the directory of an unfinished restore. The
// node checks that when it opens its storage, but by then the server has written its identity
// there, and has started or joined a cluster.
func CheckRestoreFinished(t server.Options) error {
	if t.ID == "" {
		return nil // each node of --local checks its own
	}
	dir, err := wal.Dir(t.OwnDir())
	if err != nil {
		return err
	}
	return backup.CheckFinished(dir)
}
