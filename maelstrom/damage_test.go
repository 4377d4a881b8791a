package maelstrom

import (
	"bytes"
	"io"
	"log"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/maelstrom/transport"
)

// changeLog replaces the contents of the log in a directory, and returns the file's path.
func (s *site) changeLog(dir string, change func([]byte) []byte) string {
	s.t.Helper()
	files, err := filepath.Glob(filepath.Join(s.path(dir), "log-*"))
	if err != nil || len(files) != 1 {
		s.t.Fatal(files, err)
	}
	content, err := os.ReadFile(files[0])
	s.must(err)
	s.must(os.WriteFile(files[0], change(content), 0o600))
	return files[0]
}

func withoutLastRecord(content []byte) []byte {
	return content[:bytes.LastIndex(content, []byte("MRL"))]
}

// wantNamed checks that the commands which read a directory fail with the name of a file.
func (s *site) wantNamed(dir, file string) {
	s.t.Helper()
	s.mustFail(Inspection{Dir: s.path(dir)}.write(io.Discard), file)
	s.mustFail(Inspection{Dir: s.path(dir), State: true}.write(io.Discard), file)
	s.mustFail(s.command("backup", "--offline", s.path(dir), s.path("saved")), file)
}

// A node closes its log when it stops, so even the loss of the last record is noticed.
func TestOrdinaryStopSealsTheLog(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil, "n1")
	s.start("n1")
	s.await("n1", func(status transport.Status) bool { return status.Up })
	s.stop("n1")
	s.wantNamed("n1", s.changeLog("n1", withoutLastRecord))

	fill(t, s.path("stdin"), `{"type":"write","key":1,"value":2}`)
	s.wantNamed("stdin", s.changeLog("stdin", withoutLastRecord))
}

// The test replaces the default logger, so it cannot run in parallel.
func TestOfflineBackupReportsATornEnd(t *testing.T) {
	var logs strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logs)
	s := newSite(t, nil)
	fill(t, s.path("n1"), `{"type":"write","key":1,"value":2}`)
	s.must(s.command("backup", "--offline", s.path("n1"), s.path("saved")))
	if strings.Contains(logs.String(), "TORN") {
		t.Errorf("for a whole log: %s", &logs)
	}
	file := s.changeLog("n1", func(content []byte) []byte { return append(content, "torn"...) })
	s.must(s.command("backup", "--offline", s.path("n1"), s.path("saved")))
	if !strings.Contains(logs.String(), "TORN") || !strings.Contains(logs.String(), file) {
		t.Errorf("for a torn log: %s", &logs)
	}
}

func TestDamagedFirstRecordIsNamed(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil, "n1")
	s.makeLog("n1", "n1", defaultClusterName)
	file := s.changeLog("n1", func(content []byte) []byte { content[40] ^= 1; return content })
	s.wantNamed("n1", file)
	s.mustFail(s.command("serve", "--id", "n1", "--data-dir", s.dir, "--listen", s.addresses["n1"]),
		file)

	// With a --data-dir that is one level off, the node would start again without its data.
	o := s.options("n1")
	o.DataDir = s.path("n1")
	s.mustFail(checkParentDir(o), file)
	_, _, err := converse(t, Options{DataDir: s.dir}, "n1", initOne)
	s.mustFail(err, file)

	s.must(os.Remove(file))
	s.wantNamed("n1", filepath.Join(s.path("n1"), "log-*"))
}

// The test follows the advice of the refusal, with a directory that has nothing but its log.
func TestSalvage(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil, "n1")
	fill(t, s.path("old"), // too few entries for a snapshot, which would hold both values
		`{"type":"write","key":1,"value":"kept"}`, `{"type":"write","key":2,"value":"lost"}`)
	s.must(os.Remove(filepath.Join(s.path("old"), "README")))
	s.changeLog("old", func(log []byte) []byte { return log[:bytes.Index(log, []byte("lost"))] })
	s.mustFail(s.command("backup", "--offline", s.path("old"), s.path("saved")), "--salvage")
	s.mustFail(s.command("backup", "--salvage", s.path("old"), s.path("saved")), "needs --offline")
	salvage := []string{"backup", "--offline", "--salvage", s.path("old"), s.path("saved")}
	s.must(s.command(salvage...))
	saved, err := os.ReadFile(s.path("saved"))
	if !bytes.Contains(saved, []byte("kept")) {
		t.Errorf("saved %q, %v", saved, err)
	}
	s.must(s.restore(s.path("saved"), "n1"))

	file := s.changeLog("old", func(log []byte) []byte { return log[:40] })
	s.mustFail(s.command(salvage...), "nothing can be rescued")
	s.must(os.Remove(file))
	s.mustFail(s.command(salvage...), "is not the data directory of a node")
}
