package maelstrom

import (
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/raft"
)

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

// A node that is killed just after init_ok must not take its directory for a wiped one.
func TestFirstStartIsStoredBeforeInitEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, afterKill := t.TempDir(), filepath.Join(t.TempDir(), "n2")
		a, err := builtinApp(Options{DataDir: dir})
		if err != nil {
			t.Fatal(err)
		}
		log := slog.New(slog.DiscardHandler)
		c := backend.Cluster{
			ID: "n2", Nodes: []string{"n1", "n2"}, Start: backend.FirstStart,
			Send: func(string, []byte) bool { return true },
		}
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // as in the node's process
		n, err := a.start(c, drops.New(log), log)
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		if err := os.CopyFS(afterKill, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}

		a.DataDir = afterKill
		settings, _ := a.settingsFor(c, 1)
		storage, err := a.openStorage(settings, log)
		if err != nil {
			t.Fatal(err)
		}
		defer storage.Close()
		if saved, err := storage.Load(); err != nil || saved.Lives == 0 {
			t.Errorf("the directory has %+v, %v", saved, err)
		}
	})
}
