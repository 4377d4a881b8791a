package mesh

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/bounded"
)

// storedNode returns n1 with a directory. It has gone through the run "a", and knows n2 by "b".
func storedNode(t *testing.T) *Mesh {
	dir := t.TempDir()
	return New(Config{
		Name: "n1", Nodes: three, Log: slog.New(slog.DiscardHandler),
		Identity: &Identity{dir: dir, ID: "id-of-n1", Peers: ids{}},
		Lineage: &Lineage{dir: dir, stored: storedLineage{
			Runs: []string{"a"}, Peers: map[string]peerRun{"n2": {"id-of-n2", "b"}},
		}},
		Receive: func(string, []byte) {},
	})
}

func TestConflictDuringTheStartIsKept(t *testing.T) {
	m := storedNode(t)
	_ = m.Stop(Conflict{Reason: "why"})
	if err := m.ClearOldConflict(); err != nil {
		t.Fatal(err)
	}
	if c, err := ReadConflict(m.cfg.Identity.dir); c == nil || c.Reason != "why" {
		t.Errorf("the directory has %v, %v", c, err)
	}
}

func TestConflictMutesTheLinks(t *testing.T) {
	for _, cause := range []string{"none", "conflict", "move"} {
		m := storedNode(t)
		m.move.isPending.Store(cause == "move")
		if cause == "conflict" {
			_ = m.Stop(Conflict{Reason: "why"})
		}
		l := m.link("n2")
		l.queue.Store(bounded.NewQueue())
		l.receive(nil, nil, strings.NewReader("{}\n"))
		sends, receives := l.enqueue([]byte("{}")), l.received.Load() > 0
		if isMuted := cause != "none"; sends == isMuted || receives == isMuted {
			t.Errorf("cause: %s, sends: %t, receives: %t", cause, sends, receives)
		}
	}
}

// A member of an existing cluster dials only once in a PingInterval.
func TestRestoredNodeWaitsToBeDialed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := storedNode(t)
		m.isUnservedRestore.Store(true)
		dial := func() { m.checkSecondCluster("n2", http.Header{expectedHeader: {"true"}}) }
		defer time.AfterFunc(PingInterval, dial).Stop()
		m.ListenAfterRestore(t.Context())
		if m.Conflict() == nil {
			t.Error("the node would serve at the address of a member")
		}
	})
}
