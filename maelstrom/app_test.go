package maelstrom

import (
	"slices"
	"testing"

	"maelraft/maelstrom/internal/backend"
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
