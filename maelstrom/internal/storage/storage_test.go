package storage

import (
	"io"
	"strings"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// A node without a data directory has its log only once, in Raft.
func TestMemoryStorageKeepsNoLog(t *testing.T) {
	storage, err := Open(Options{}, nil)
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

func TestMemoryByDefault(t *testing.T) {
	storage, err := Open(Options{Node: "n1"}, nil)
	if _, inMemory := storage.(*memoryStorage); err != nil || !inMemory {
		t.Errorf("%T, %v", storage, err)
	}
}

func TestFormat2Identity(t *testing.T) {
	type voters = []raft.NodeID
	for name, c := range map[string]struct {
		options Options
		voters  voters
		refusal string
	}{
		"another order":    {Options{ClusterName: "maelraft"}, voters{"n3", "n1", "n2"}, ""},
		"the first voters": {Options{InitialVoters: 2}, voters{"n2", "n1"}, ""},
		"the same run":     {Options{ClusterName: "a"}, voters{"n1", "n2", "n3"}, ""},
		"another run":      {Options{ClusterName: "b"}, voters{"n1", "n2", "n3"}, `run "a"`},
		"fewer nodes":      {Options{}, voters{"n1", "n2"}, "nodes n1,n2,n3"},
		"more nodes":       {Options{}, voters{"n1", "n2", "n3", "n4"}, "nodes n1,n2,n3"},
		"other voters":     {Options{InitialVoters: 2}, voters{"n1", "n"}, "nodes n1,n2,n3"},
	} {
		old := wal.Format2{Cluster: "n1,n2,n3", Run: "a"}
		c.options.Voters = c.voters
		err := adoptFormat2(&old, c.options)
		if c.refusal == "" && (err != nil || old.Cluster != c.options.ClusterName) {
			t.Errorf("%s: cluster %q, %v", name, old.Cluster, err)
		}
		if c.refusal != "" && (err == nil || !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("%s: got %v, want %s", name, err, c.refusal)
		}
	}
}
