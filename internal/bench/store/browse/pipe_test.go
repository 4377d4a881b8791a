//go:build unix

package browse

import (
	"net/http"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
)

// Opening a named pipe would block until a writer opens it too.
func TestNamedPipeIsNotOpened(t *testing.T) {
	t.Parallel()
	s := newServer(t.TempDir())
	write(t, s.store, echoRun+"/history.jsonl", "")
	must(t, syscall.Mkfifo(filepath.Join(s.store, echoRun, resultsJSON), 0o600))
	if got := listed(s, "/"); !slices.Equal(got, []string{echoRun + " damaged"}) {
		t.Errorf("got %q", got)
	}
	if w := get(s, fileURL(echoRun+"/"+resultsJSON)); w.Code != http.StatusForbidden {
		t.Errorf("status %d", w.Code)
	}
}
