package systemtest

import (
	"bytes"
	"errors"
	"io"
	"log"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/maelstrom/internal/operator/health"
	"maelraft/maelstrom/transport"
)

// A node closes its log when it stops, so even the loss of the last record is noticed.
func TestOrdinaryStopSealsTheLog(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.start("n1")
	s.await("n1", isUp)
	s.stop("n1")
	s.wantNamed("n1", s.changeLog("n1", withoutLastRecord))

	s.fill("stdin", `"key":1,"value":2`)
	s.wantNamed("stdin", s.changeLog("stdin", withoutLastRecord))
}

// The test replaces the default logger, so it cannot run in parallel.
func TestOfflineBackupReportsATornEnd(t *testing.T) {
	var logs strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logs)
	s := newSite(t)
	s.fill("n1", `"key":1,"value":2`)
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
	s := newSite(t, "n1")
	s.makeLog("n1", "n1", defaultClusterName)
	file := s.changeLog("n1", func(content []byte) []byte { content[40] ^= 1; return content })
	s.wantNamed("n1", file)
	s.mustFail(s.command("serve", "--id", "n1", "--data-dir", s.dir, "--listen", s.addresses["n1"]),
		file)

	// With a --data-dir that is one level off, the node would start again without its data.
	s.mustFail(s.restore("../../testdata/format1.backup", "n1", "--data-dir", s.path("n1")), file)
	s.mustFail(initIn(s.dir), file)

	s.must(os.Remove(file))
	s.wantNamed("n1", filepath.Join(s.path("n1"), "log-*"))
}

// The test follows the advice of the refusal, with a directory that has nothing but its log.
func TestSalvage(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.fill("old", `"key":1,"value":"kept"`, `"key":2,"value":"lost"`)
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

func TestRunningNodeRepairsItsLog(t *testing.T) {
	short.Skip(t, "the node looks for damage once a second")
	t.Parallel()
	s := newSite(t, "n1")
	s.start("n1")
	s.want("n1", `{"type":"write","key":1,"value":"kept"}`, "write_ok")
	file, err := os.OpenFile(filepath.Join(s.path("n1"), "log-0000000001"), os.O_WRONLY, 0)
	s.must(err)
	_, err = file.WriteString("N")
	s.must(errors.Join(err, file.Close()))
	node := s.await("n1", func(status transport.Status) bool {
		return strings.Contains(string(status.Own), `"disk_repairs":1`)
	})
	defer node.Close()
	var table strings.Builder
	isHealthy, err := health.Write(t.Context(), &table, io.Discard, []*transport.Remote{node}, true)
	if !isHealthy || !strings.Contains(table.String(), "has repaired its damaged log 1 time") {
		t.Errorf("%v: %s", err, &table)
	}
	response, err := node.Open(t.Context(), "GET", "/metrics", nil)
	s.must(err)
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); !bytes.Contains(text, []byte("_repairs_total 1\n")) {
		t.Errorf("the metrics are %s", text)
	}
	s.stop("n1")
	s.start("n1")
	s.want("n1", `{"type":"read","key":1}`, "kept")
}
