package operator

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"maelraft/internal/base/naming"
	"maelraft/internal/base/printable"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/server"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/maelstrom/internal/storage"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// stoppedNode is the contents of a data directory that no node is using. Its last entries may
// never have been acknowledged.
type stoppedNode struct {
	raft.Saved
	id      raft.NodeID
	service string
	isLinKV bool // the built-in one
}

// readStopped passes the contents of a data directory to a function, without changing them. It
// refuses a damaged directory, and one whose state would be empty or out of date for certain. It
// warns on stderr if it leaves out a torn last batch.
func readStopped(dir wal.FS, allowRemoved bool, use func(stoppedNode) error) error {
	identity, err := wal.Whose(dir)
	if err != nil {
		return err
	}
	if identity.Node == "" {
		return noLogError(dir)
	}
	return explainLocked(dir, wal.ReadStored(readOptions(dir, identity), func(s raft.Saved) error {
		return useStopped(dir, identity, s, allowRemoved, use)
	}))
}

// salvageStopped is readStopped for the intact part of a log that may be damaged. It says on stderr
// what it keeps and what it drops.
func salvageStopped(dir wal.FS, allowRemoved bool, use func(stoppedNode) error) error {
	err := wal.Salvage(readOptions(dir, wal.Identity{}), func(s wal.Salvaged) error {
		fmt.Fprint(printable.NewWriter(os.Stderr), s.Report)
		return useStopped(dir, s.Identity, s.Saved, allowRemoved, use)
	})
	if errors.Is(err, wal.ErrNoLog) {
		return noLogError(dir)
	}
	return explainLocked(dir, err)
}

// noLogError returns the error for a directory without a log.
func noLogError(dir wal.FS) error {
	if _, err := wal.Read(wal.Options{FS: dir}); errors.Is(err, wal.ErrDeleted) {
		return err
	}
	return cmp.Or(checkServedFiles(dir.Path("")), notNodeDirError(dir.Path("")))
}

func readOptions(dir wal.FS, identity wal.Identity) wal.Options {
	return wal.Options{FS: dir, Identity: identity, Convert: func(old *wal.Format2) error {
		return builtin.ConvertFormat2(old, slog.New(slog.DiscardHandler))
	}}
}

func explainLocked(dir wal.FS, err error) error {
	if errors.Is(err, wal.ErrLocked) {
		return fmt.Errorf("%s is in use: stop the node first, or use the command backup "+
			"with its address", dir.Path(""))
	}
	return err
}

// useStopped passes the contents of a directory to a function, unless they are no backup.
func useStopped(
	dir wal.FS, identity wal.Identity, saved raft.Saved, allowRemoved bool,
	use func(stoppedNode) error,
) error {
	if err := mesh.CheckConflict(dir.Path(""), nil); err != nil && !allowRemoved {
		return fmt.Errorf("%w (backup --offline accepts the directory with --allow-removed)", err)
	}
	n := stoppedNode{saved, raft.NodeID(identity.Node), builtin.Default, true}
	if name := naming.ServiceOf(identity.Cluster); name != "" {
		n.service, n.isLinKV = name, false
	}
	if reason := n.unusable(allowRemoved); reason != "" {
		return fmt.Errorf("%s belongs to %s: use the directory of another node", dir.Path(""), reason)
	}
	return use(n)
}

// unusable says why the node's state is no backup, or returns "".
func (n stoppedNode) unusable(allowRemoved bool) string {
	members := n.members()
	isKnown := len(members.Voters) > 0 // format 2 does not record the initial voters
	switch {
	case members.Witness(n.id):
		return "a witness, which stores no state"
	case n.lastIndex() == 0:
		return "a node that was never added, or that no leader has ever reached"
	case isKnown && !members.Member(n.id) && !allowRemoved:
		return "a node that was removed or never added, and lacks the later writes " +
			"(backup --offline accepts it with --allow-removed)"
	}
	return ""
}

// members returns the last configuration that the node knows.
func (n stoppedNode) members() *raft.Configuration {
	members := &n.Snapshot.Config
	if len(members.Voters) == 0 {
		members = &raft.Configuration{Voters: n.Members}
	}
	for _, e := range n.Entries {
		if e.Config != nil {
			members = e.Config
		}
	}
	return members
}

func (n stoppedNode) lastIndex() raft.Index { return n.Snapshot.Index + raft.Index(len(n.Entries)) }

// checkServedFiles makes the checks of serve on the files beside the log, and on a missing log.
func checkServedFiles(path string) error {
	return server.CheckFiles(path, storage.OwnerOf(path).Node, storage.Founders(path))
}

// notNodeDirError is the error for a directory without a log. It names the subdirectories that have
// one.
func notNodeDirError(path string) error {
	var inside []string
	entries, _ := os.ReadDir(path)
	for _, e := range entries {
		if sub := filepath.Join(path, e.Name()); storage.OwnerOf(sub).Node != "" {
			inside = append(inside, sub)
		}
	}
	if len(inside) == 0 {
		return fmt.Errorf("%s is not the data directory of a node", path)
	}
	return fmt.Errorf("%s is not the data directory of a node: use %s",
		path, strings.Join(inside, " or "))
}
