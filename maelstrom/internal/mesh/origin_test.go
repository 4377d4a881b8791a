package mesh

import (
	"encoding/json"
	"log/slog"
	"net/http/httptest"
	"testing"

	"maelraft/maelstrom/internal/names"
	"maelraft/maelstrom/internal/sockets"
)

func TestNodesOfDifferentOriginsAreRefused(t *testing.T) {
	restored := func(origin string) *Identity {
		i := &Identity{}
		if err := json.Unmarshal(RestoredIdentity(origin), i); err != nil || !names.Valid(i.ID) {
			t.Fatalf("got the ID %q, %v", i.ID, err)
		}
		return i
	}
	const ours, other = "0123456789abcdef", "fedcba9876543210"
	refusals := &sockets.RefusalLog{Log: slog.New(slog.DiscardHandler)}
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
