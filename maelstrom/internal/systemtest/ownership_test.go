package systemtest

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"maelraft/raft/wal"
)

func TestOwnDirectoryAsDataDirIsRefused(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.makeLog("n1", "n1@00000000000000aa", defaultClusterName)
	const file = "../../testdata/format1.backup"
	own, remedy := s.path("n1"), "use --data-dir "+s.dir
	s.mustFail(s.command("serve", "--id", "n1", "--peers", s.peers[0], "--data-dir", own), remedy)
	s.mustFail(s.command("serve", "--local", "1", "--data-dir", own+"/"), remedy)
	s.mustFail(s.restore(file, "n1", "--data-dir", own), remedy)
	s.mustFail(s.command("backup", "--offline", s.dir, s.path("saved")), "use "+own)

	const laterError = "restore never overwrites data" // so --data-dir has been accepted
	s.mustFail(s.restore(file, "n1"), laterError)
	s.makeLog(filepath.Join("n1", "n1"), "n1", defaultClusterName) // earlier releases have run it
	s.mustFail(s.restore(file, "n1", "--data-dir", own), laterError)
}

func TestDirectoryOfAnotherServiceIsExplained(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.makeLog("n1", "n1", "maelraft of service kafka")
	s.makeLog("n2", "n2", "maelraft of service tally")
	for id, want := range map[string]string{"n1": "-- --workload kafka", "n2": "use the program"} {
		s.mustFail(s.command("serve", "--id", id, "--data-dir", s.dir,
			"--listen", "127.0.0.1:1", "--join", "127.0.0.1:2"), want)
	}
}

// A second process with another address changes none of the files beside the log.
func TestSecondProcessChangesNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.start("n1")
	s.await("n1", isUp)
	read := func() map[string]string {
		files := map[string]string{}
		paths, _ := filepath.Glob(s.path("n1/*.json"))
		for _, path := range paths {
			text, _ := os.ReadFile(path)
			files[path] = string(text)
		}
		return files
	}
	before := read()
	second := newSite(t, "n1").options("n1")
	second.DataDir = s.dir
	err := s.tryStart(second)
	after := read()
	if !errors.Is(err, wal.ErrLocked) || len(before) == 0 || !reflect.DeepEqual(before, after) {
		t.Errorf("got %v; the files were\n%v\nand are\n%v", err, before, after)
	}
}
