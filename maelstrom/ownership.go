package maelstrom

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/datadir"
	"maelraft/internal/base/naming"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/transport"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// This file explains a command line that does not fit the data in a directory.

// ownerOf returns the identity in the log of a directory, or the zero value if none is readable.
func ownerOf(path string) wal.Identity {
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

// checkServedLog is checkOwnerReadable for a node of serve. A program of --bin runs even if the log
// of its services is damaged.
func checkServedLog(t transport.Options) error {
	if t.Bin != "" {
		return nil
	}
	return checkOwnerReadable(t.OwnDir())
}

// checkServedFiles makes the checks of serve on the files beside the log, and on a missing log.
func checkServedFiles(path string) error {
	return transport.CheckFiles(path, ownerOf(path).Node, Founders(path))
}

// checkDirectories returns an error if a node that serve would run has its data in another place,
// or has that of another service.
func (c ServeCommand) checkDirectories(a app) error {
	if c.Bin != "" {
		return nil // the data belongs to that program
	}
	t := c.Options
	for i := range max(1, c.Local) {
		if c.Local > 0 {
			t.ID = fmt.Sprintf("n%d", i+1)
		}
		if err := checkParentDir(t); err != nil {
			return cli.BadArguments(err)
		}
		if err := c.program.checkService(a, t.NodeDir()); err != nil {
			return err
		}
	}
	return nil
}

// checkParentDir rejects a --data-dir that is the node's own directory: the node would begin again
// in an empty one inside it. If that inner directory has a log, the node has been running there.
func checkParentDir(t transport.Options) error {
	if datadir.IsTemplate(t.DataDir) || ownerOf(t.NodeDir()).Node != "" {
		return nil
	}
	if raft.NodeID(ownerOf(t.DataDir).Node).Name() != t.ID {
		return checkOwnerReadable(t.DataDir)
	}
	remedy := "move its files to " + t.NodeDir()
	if path := filepath.Clean(t.DataDir); filepath.Base(path) == t.ID {
		remedy = "use --data-dir " + filepath.Dir(path)
	}
	return fmt.Errorf("%s holds the data of %s, but --data-dir names the parent of a node's "+
		"directory: %s", t.DataDir, t.ID, remedy)
}

// checkService returns an error if a directory holds the data of another service than the app's.
func (p *program) checkService(a app, path string) error {
	owner := ownerOf(path)
	stored := builtin.Default
	if name := naming.ServiceOf(owner.Cluster); name != "" {
		stored = name
	}
	if owner.Node == "" || stored == a.service.Name {
		return nil
	}
	remedy := "use the program that serves it"
	if _, err := builtin.Find(stored); err == nil && p == nil {
		remedy = "serve needs the arguments -- --workload " + stored
	}
	return fmt.Errorf("%s holds data of the service %s, not of %s: %s",
		path, stored, a.service.Name, remedy)
}

// notNodeDirError is the error for a directory without a log. It names the subdirectories that have
// one.
func notNodeDirError(path string) error {
	var inside []string
	entries, _ := os.ReadDir(path)
	for _, e := range entries {
		if sub := filepath.Join(path, e.Name()); ownerOf(sub).Node != "" {
			inside = append(inside, sub)
		}
	}
	if len(inside) == 0 {
		return fmt.Errorf("%s is not the data directory of a node", path)
	}
	return fmt.Errorf("%s is not the data directory of a node: use %s",
		path, strings.Join(inside, " or "))
}
