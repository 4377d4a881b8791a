package systemtest

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/internal/operator/health"
	"maelraft/maelstrom/transport"
	"maelraft/scripts/rig"
)

// wantRemedy waits until n1 has failed, and checks that its status and its probes have a remedy.
func (s *site) wantRemedy(remedy string) {
	s.t.Helper()
	node := s.await("n1", func(s transport.Status) bool {
		return strings.Contains(string(s.Own), `"failed":true`)
	})
	defer node.Close()
	var table strings.Builder
	_, err := health.Write(s.t.Context(), &table, io.Discard, []*transport.Remote{node}, true)
	s.must(err)
	texts := []string{table.String()}
	for _, path := range []string{"/livez", "/readyz"} {
		response, err := http.Get("http://" + s.addresses["n1"] + path)
		s.must(err)
		text, _ := io.ReadAll(response.Body)
		s.must(response.Body.Close())
		texts = append(texts, string(text))
	}
	for _, text := range texts {
		if !strings.Contains(text, remedy) {
			s.t.Errorf("no %q in %s", remedy, text)
		}
	}
}

// wantStaleBackup checks that n1 gives a backup only on a special request, and marks it.
func (s *site) wantStaleBackup() {
	s.t.Helper()
	file := filepath.Join(s.t.TempDir(), "saved")
	s.mustFail(s.command("backup", s.addresses["n1"], file), "--allow-stale")
	s.must(s.command("backup", "--allow-stale", s.addresses["n1"], file))
	saved, err := os.ReadFile(file)
	s.must(err)
	summary, err := backup.Verify(bytes.NewReader(saved))
	isMarked := strings.Contains(summary.String(), "possibly stale")
	if !isMarked || !bytes.Contains(saved, []byte("kept")) {
		s.t.Errorf("the backup is %v, %v", summary, err)
	}
}

func TestServeFailsAfterItsLogIsLost(t *testing.T) {
	t.Parallel()
	const remedy = "A restart cannot bring the log back"
	for name, lose := range map[string]func(*site){
		"deleted just before the stop": func(s *site) {
			// An attempt fails if the node adds a file meanwhile.
			s.must(rig.Until(func() error { return os.RemoveAll(s.path("n1")) }))
		},
		"cut long before the stop": func(s *site) {
			s.changeLog("n1", func([]byte) []byte { return nil })
			s.want("n1", `{"type":"write","key":1,"value":2}`, "error")
			s.wantRemedy(remedy)
			_ = s.await("n1", func(status transport.Status) bool {
				return strings.Contains(string(status.Own), `"log_lost":true`)
			}).Close()
			s.wantStaleBackup()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, "n1")
			s.exitError = remedy
			s.start("n1")
			s.want("n1", `{"type":"write","key":1,"value":"kept"}`, "write_ok")
			lose(s)
			s.stop("n1")
		})
	}
}

func TestServeFailsAfterAPanic(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.run = serverOf(fragileService())
	s.exitError = "restart every node with --skip-entries "
	s.start("n1")
	s.want("n1", `{"type":"push","item":"bad"}`, "error")
	s.wantRemedy(s.exitError)
	s.stop("n1")
}

func TestServeFailsAfterTheLogOfItsServicesIsLost(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.exitError = "the services: the node has failed"
	o := s.options("n1")
	o.Bin = s.idleProgram()
	s.serve(o)
	dir := filepath.Join("services", "n1")
	_ = s.await("n1", func(transport.Status) bool {
		identity, _ := os.ReadFile(filepath.Join(s.path(dir), "identity.json"))
		return strings.Contains(string(identity), `"started"`)
	}).Close()
	s.changeLog(dir, func([]byte) []byte { return nil })
	_ = s.await("n1", func(status transport.Status) bool {
		return strings.Contains(status.ServicesError, "add one with a new name")
	}).Close()
	s.stop("n1")
}

// A leader whose directory is removed no longer reports itself as the leader.
func TestStatusOfAFailedNode(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	n := startClusterWith(t, Options{Seed: 1, DataDir: dir}, 0, "n1")
	n.want("write_ok", "n1", "write", `"key":1,"value":1`)
	if s := n.status("n1"); s.Role != "leader" || s.VotedFor != "n1" || s.LastTerm != s.Term {
		t.Errorf("its role is %s", s.Role)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	n.want("13", "n1", "write", `"key":1,"value":2`)
	if s := n.status("n1"); s.Role != "none" || s.Leader != "" || !s.Failed {
		t.Errorf("without a disk its role is %s, the leader is %q", s.Role, s.Leader)
	}
}
