package maelstrom

import (
	"io"
	"testing"

	"maelraft/raft"
	"maelraft/raft/wal"
	"maelraft/raft/wal/simfs"
)

// A node without a data directory has its log only once, in Raft.
func TestMemoryStorageKeepsNoLog(t *testing.T) {
	storage, err := app{}.openStorage(raft.Settings{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := storage.Write(raft.Update{Entries: []raft.Entry{{Index: 1, Term: 1}}}); err != nil {
		t.Fatal(err)
	}
	if saved, err := storage.Load(); len(saved.Entries) > 0 || err != nil {
		t.Errorf("loaded %v, %v", saved.Entries, err)
	}
}

// The driver only logs a failure of its last write, and the log's own Close does not repeat it.
func TestCloseReturnsAnEarlierFailure(t *testing.T) {
	fs := simfs.New(nil)
	disk, err := wal.Open(wal.Options{FS: fs, Identity: wal.Identity{Node: "n1"}})
	if err != nil {
		t.Fatal(err)
	}
	fs.Fault = func(simfs.Op) (int, error) { return 0, io.ErrShortWrite }
	if disk.Write(raft.Update{Lives: 1}) == nil || newMeteredDisk(disk).Close() == nil {
		t.Error("the failure is hidden")
	}
}
