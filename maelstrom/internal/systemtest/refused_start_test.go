package systemtest

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"maelraft/internal/base/datadir"
	"maelraft/maelstrom/internal/server"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/maelstrom/transport"
)

// wantRefusal checks that a start is refused with a text, and changes no file.
func (s *site) wantRefusal(o server.Options, want string) {
	s.t.Helper()
	before := s.filesOf(o.NodeDir())
	s.mustFail(s.tryStart(o), want)
	after := s.filesOf(o.NodeDir())
	for name := range before {
		if _, isKept := after[name]; !isKept {
			s.t.Errorf("the refused start has removed %s", name)
		}
	}
	maps.DeleteFunc(after, func(name string, text []byte) bool {
		return reflect.DeepEqual(before[name], text)
	})
	for name := range after {
		s.t.Errorf("the refused start has written %s", name)
	}
}

func TestRefusedLogChangesNoFile(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1", "elsewhere")
	s.peers = s.peers[:1]
	s.must(s.tryStart(s.options("n1")))
	file := s.changeLog("n1", withoutLastRecord)
	s.wantRefusal(s.options("n1"), file)

	moved := s.options("n1")
	moved.Peers = []string{"n1=" + s.addresses["elsewhere"]}
	s.wantRefusal(moved, file)

	s.remove("n1", "identity.json", "lineage.json")
	s.wantRefusal(s.options("n1"), file)
}

// A restored node meets its peers before it opens its log.
func TestRestoredLogIsCheckedBeforePeersAreMet(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1", "n2")
	s.fill("old", `"key":1,"value":2`)
	s.must(s.command("backup", "--offline", s.path("old"), s.path("saved")))
	s.must(s.restore(s.path("saved"), "n1"))
	s.wantRefusal(s.options("n1"), s.changeLog("n1", withoutLastRecord))
}

// inspect and backup --offline name a damaged or missing file as serve does.
func TestCommandsNameTheFileAsServeDoes(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.start("n1")
	s.want("n1", `{"type":"write","key":1,"value":2}`, "write_ok")
	s.stop("n1")
	dir, sound := s.path("n1"), s.filesOf(s.path("n1"))
	_, err := s.inspect("n1")
	s.must(err)
	for _, d := range []struct {
		name     string
		contents []byte
	}{
		{"identity.json", nil},
		{"identity.json", []byte("{")},
		{"lineage.json", nil},
		{"lineage.json", []byte("{")},
		{"move.json", []byte("{")},
		{"conflict.json", []byte("{")},
	} {
		files := maps.Clone(sound)
		files[d.name] = d.contents
		s.setFiles(dir, files)
		s.wantRefusal(s.options("n1"), d.name)
		text, err := s.inspect("n1")
		s.mustFail(err, d.name)
		if !strings.Contains(text, d.name) || !strings.Contains(text, "term ") {
			t.Errorf("inspect lacks %s or the log:\n%s", d.name, text)
		}
		s.must(s.command("backup", "--offline", "--allow-removed", dir, s.path("saved")))
	}

	maps.DeleteFunc(sound, isOfLog)
	s.setFiles(dir, sound)
	s.wantRefusal(s.options("n1"), "no readable log (log-*)")
	s.wantNamed("n1", "no readable log (log-*)")
}

func TestJoinedNodeWithOnlyItsLog(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.makeLog("n1", "n1@2105a0b1c2d3e4f5", defaultClusterName)
	want := "join.json is missing, and so are identity.json and lineage.json"
	s.wantRefusal(s.options("n1"), want)
	s.wantInspectError("n1", want)

	s.makeLog("other", "n1@host", defaultClusterName) // a valid name under Maelstrom
	_, err := s.inspect("other")
	s.must(err)
}

// The services do not wait for n2, as those of an empty directory would.
func TestProgramRunsWithoutTheLogOfItsServices(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1", "n2")
	o, dir := s.options("n1"), filepath.Join("services", "n1")
	o.Bin, s.exitError = s.idleProgram(), "the services were unavailable"
	s.makeLog(dir, "n1", defaultClusterName)
	file := s.changeLog(dir, func(content []byte) []byte { content[40] ^= 1; return content })
	before := s.filesOf(s.path(dir))
	s.serve(o)
	_ = s.await("n1", func(status transport.Status) bool {
		return status.Up && strings.Contains(status.ServicesError, file+" is damaged")
	}).Close()
	s.stop("n1")
	if !reflect.DeepEqual(before, s.filesOf(s.path(dir))) {
		t.Error("the directory of the services has changed")
	}
}

// The log of such a directory is sound, so inspect does not fail.
func TestInspectShowsAConflict(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.makeLog("n1", "n1", defaultClusterName)
	inspect := func() string {
		text, err := s.inspect("n1")
		s.must(err)
		return text
	}
	before := inspect()
	for _, c := range []mesh.Conflict{
		{Reason: "lost writes"}, {Reason: "another cluster", Join: []string{"n2:4000"}},
	} {
		s.must(datadir.Write(s.path("n1"), mesh.ConflictFile, c))
		want := before + "conflict    recorded in conflict.json: " + c.Reason + "\n"
		if got := inspect(); got != want {
			t.Errorf("got:\n%swant:\n%s", got, want)
		}
	}
}

// Without --peers, the validation of the flags reads identity.json for the node's address.
func TestDamagedIdentityExitsWith255(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1", "n2")
	s.makeLog("n1", "n1", defaultClusterName)
	s.must(datadir.ReplaceFile(s.path("n1"), "identity.json", nil))
	listen := "--listen=" + s.addresses["n1"]
	for _, flags := range [][]string{nil, {listen}, {listen, "--join", s.addresses["n2"]}} {
		args := append([]string{"serve", "--id", "n1", "--data-dir", s.path("")}, flags...)
		cmd := program(args...)
		out, err := cmd.CombinedOutput()
		isExplained := strings.Contains(string(out), "identity.json is damaged") &&
			strings.Contains(string(out), "still reads the log")
		if cmd.ProcessState.ExitCode() != 255 || !isExplained {
			t.Errorf("%v: %v, %s", flags, err, out)
		}
	}
}

func TestBackupIsAdvisedOnlyWithALog(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.must(s.tryStart(s.options("n1")))
	check := func(want string) {
		t.Helper()
		s.wantRefusal(s.options("n1"), want)
		s.wantInspectError("n1", want)
	}
	s.remove("n1", "identity.json")
	check("still reads the log")
	s.remove("n1", "log-0000000001", "README")
	check("has no readable log (log-*)")
}

// A directory that records a conflict gives neither a node nor a backup, unless the operator
// insists.
func TestConflictGivesNoBackup(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.start("n1")
	s.await("n1", func(status transport.Status) bool {
		return strings.Contains(string(status.Own), `"role":"leader"`)
	})
	s.stop("n1")
	s.must(os.WriteFile(s.path("n1/conflict.json"), []byte(`{"reason":"why"}`), 0o600))
	const want = "records a conflict: why"
	s.mustFail(s.tryStart(s.options("n1")), want)
	s.mustFail(s.command("backup", "--offline", s.path("n1"), s.path("saved")), want)
	s.must(s.command("backup", "--offline", "--allow-removed", s.path("n1"), s.path("saved")))
}
