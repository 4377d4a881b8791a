package httpapi

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/base/repeats"
)

func TestQueryWithoutClientIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		e, _ := newTestEndpoint(time.Second)
		e.failures = repeats.New(slog.New(slog.NewTextHandler(&log, nil)))
		for _, c := range []struct {
			query, name string
			warnings    int
		}{
			{"", "", 0},
			{"client=alice", "alice", 0},
			{"client=alice&trace=7", "alice", 0},
			{"clinet=alice", "", 1},
			{"Client=alice", "", 1},
			{"client=", "", 1},
			{"client=alice;x", "", 1},
		} {
			log.Reset()
			for range 3 {
				if name := e.readQuery(httptest.NewRequest("POST", "/?"+c.query, nil)).client; name != c.name {
					t.Errorf("?%s names %q, want %q", c.query, name, c.name)
				}
			}
			if n := strings.Count(log.String(), "level=WARN"); n != c.warnings {
				t.Errorf("?%s: %d warnings, want %d", c.query, n, c.warnings)
			}
			time.Sleep(time.Minute)
		}
	})
}
