package mesh

import (
	"encoding/json"
	"log/slog"
	"net/http/httptest"
	"testing"

	"maelraft/internal/base/naming"
	"maelraft/internal/base/sockets"
)

func TestNodesOfDifferentOriginsAreRefused(t *testing.T) {
	restored := func(origin string) *Identity {
		i := &Identity{}
		if err := json.Unmarshal(RestoredIdentity(origin), i); err != nil || !naming.Valid(i.ID) {
			t.Fatalf("got the ID %q, %v", i.ID, err)
		}
		return i
	}
	const ours, other = "0123456789abcdef", "fedcba9876543210"
	refusals := sockets.NewRefusalLog(slog.New(slog.DiscardHandler))
	m := &Mesh{cfg: Config{Identity: restored(ours), Refusals: refusals}}
	for id, want := range map[string]bool{
		restored(ours).ID: true, restored(other).ID: false, "joined": true,
	} {
		r := httptest.NewRequest("GET", "/link", nil)
		r.Header.Set("Link-Id", id)
		if err := m.CheckOrigin(r); (err == nil) != want || id == m.cfg.Identity.ID {
			t.Errorf("%s at %s: got %v", id, m.cfg.Identity.ID, err)
		}
	}
}

// nodeOfThree returns a node that was restored from an origin, or an empty one if that is "".
func nodeOfThree(name, id, origin string) *Mesh {
	cfg := Config{
		Name: name, Nodes: three, Log: slog.New(slog.DiscardHandler), Bootstrap: true,
		Identity: &Identity{ID: id, Peers: ids{}},
	}
	if origin != "" {
		cfg.InitialVoters, cfg.Identity.ID = three, id+originSeparator+origin
	}
	return New(cfg)
}

// startsAfter reports whether a node has started after the greetings of some peers.
func (m *Mesh) startsAfter(t *testing.T, peers ...*Mesh) bool {
	t.Helper()
	for _, peer := range peers {
		peer.greet(m, true)
	}
	if m.initialVoters.Load() == nil {
		if _, err := m.tryToJoin(); err != nil {
			t.Fatal(err)
		}
	}
	return m.initialVoters.Load() != nil
}

// Otherwise n3 could start with an n2 that was restored again, and has forgotten what it and n1
// have acknowledged.
func TestRestoredNodesMeetFirst(t *testing.T) {
	n1, n2 := nodeOfThree("n1", "a", "x"), nodeOfThree("n2", "b", "x")
	n3, again := nodeOfThree("n3", "c", "x"), nodeOfThree("n2", "d", "x")
	if n1.startsAfter(t, n2) {
		t.Fatal("n1 starts without n3")
	}
	if !n1.startsAfter(t, n3) || !n2.startsAfter(t, n1) {
		t.Fatal("the nodes have met, and do not start")
	}
	if !New(n2.cfg).startsAfter(t) {
		t.Error("n2 waits again after a restart")
	}
	if n3.startsAfter(t, again) || again.startsAfter(t, n3, n1) {
		t.Error("a node that was restored again starts a cluster")
	}
}

// Two empty nodes are a majority, and would serve an empty state.
func TestRestoredAndEmptyNodesStartNoCluster(t *testing.T) {
	n1, n2, n3 := nodeOfThree("n1", "a", "x"), nodeOfThree("n2", "b", ""), nodeOfThree("n3", "c", "")
	if n1.startsAfter(t, n2, n3) || n2.startsAfter(t, n1, n3) {
		t.Error("a node has started")
	}
}
