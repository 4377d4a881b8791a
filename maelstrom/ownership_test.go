package maelstrom

import (
	"path/filepath"
	"slices"
	"testing"

	"maelraft/maelstrom/internal/backend"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// makeLog makes an empty log of a node in a directory of the site.
func (s *site) makeLog(path, node, cluster string) {
	dir, err := wal.Dir(s.path(path))
	s.must(err)
	disk, err := wal.Open(wal.Options{
		FS: dir, Identity: wal.Identity{Node: node, Cluster: cluster, Voters: []raft.NodeID{"n1"}},
	})
	s.must(err)
	s.must(disk.Close())
}

func TestOwnDirectoryAsDataDirIsRefused(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil, "n1")
	s.makeLog("n1", "n1@00000000000000aa", defaultClusterName)
	own, remedy := s.path("n1"), "use --data-dir "+s.dir
	s.mustFail(s.command("serve", "--id", "n1", "--peers", s.peers[0], "--data-dir", own), remedy)
	s.mustFail(s.command("serve", "--local", "1", "--data-dir", own+"/"), remedy)
	s.mustFail(s.restore("ownership.go", "n1", "--data-dir", own), remedy)
	s.mustFail(s.command("backup", "--offline", s.dir, s.path("saved")), "use "+own)

	o := s.options("n1")
	s.must(checkParentDir(o))
	s.makeLog(filepath.Join("n1", "n1"), "n1", defaultClusterName)
	o.DataDir = own
	s.must(checkParentDir(o)) // earlier releases have run such a node
}

func TestDirectoryOfAnotherServiceIsExplained(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	s.makeLog("n1", "n1", "maelraft of service kafka")
	s.makeLog("n2", "n2", "maelraft of service tally")
	for id, want := range map[string]string{"n1": "-- --workload kafka", "n2": "use the program"} {
		s.mustFail(s.command("serve", "--id", id, "--data-dir", s.dir,
			"--listen", "127.0.0.1:1", "--join", "127.0.0.1:2"), want)
	}
}

// A node that is restarted without --peers knows only itself, and Raft must not be told that as the
// initial voters: it would warn.
func TestStoredVotersAreTheSettings(t *testing.T) {
	t.Parallel()
	a, _ := builtinApp(Options{})
	a.storedVoters = []string{"n2", "n1", "n3"}
	settings, err := a.settingsFor(backend.Cluster{ID: "n1", Nodes: []string{"n1"}, Voters: 3}, 0)
	if err != nil || !slices.Equal(settings.Members, []raft.NodeID{"n2", "n1", "n3"}) {
		t.Error(settings.Members, err)
	}
}
