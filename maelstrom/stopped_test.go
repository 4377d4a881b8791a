package maelstrom

import (
	"errors"
	"path/filepath"
	"testing"

	"maelraft/maelstrom/internal/operator"
	"maelraft/raft"
	"maelraft/raft/wal"
)

func TestNoBackupFromStaleDirectories(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	backup := func(id string, allowRemoved bool) error {
		return operator.BackupCommand{
			Offline: true, AllowRemoved: allowRemoved,
			Address: filepath.Join(root, id), File: filepath.Join(root, "saved"),
		}.Run()
	}
	initial := []raft.NodeID{"n1", "n2", "n3"}
	entries := []raft.Entry{
		{Index: 1, Term: 1},
		{Index: 2, Term: 1, Config: &raft.Configuration{Index: 2, Voters: initial[:2]}},
	}
	for _, c := range []struct {
		id      string
		entries int
		want    string
	}{{"n2", 0, "no leader has ever reached"}, {"n3", 2, "was removed"}, {"n4", 1, "never added"}} {
		dir, err := wal.Dir(filepath.Join(root, c.id))
		must(t, err)
		disk, err := wal.Open(wal.Options{FS: dir, Identity: wal.Identity{Node: c.id, Voters: initial}})
		must(t, err)
		must(t, errors.Join(disk.Write(raft.Update{Entries: entries[:c.entries]}), disk.Close()))
		_, err = writtenState(t, filepath.Join(root, c.id))
		mustFail(t, err, c.want)
		mustFail(t, backup(c.id, false), c.want)
	}
	mustFail(t, backup("n3", false), "--allow-removed")
	must(t, backup("n3", true))
}
