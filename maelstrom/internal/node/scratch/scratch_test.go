//go:build unix

package scratch

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/testdir"
	"maelraft/raft"
	"maelraft/raft/wal"
)

const first, restarted = false, true

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// inTest runs a function in virtual time, with a new directory. It passes that of the node n1.
func inTest(t *testing.T, test func(t *testing.T, dir string)) {
	dir := t.TempDir()
	t.Setenv(testdir.Variable, dir)
	synctest.Test(t, func(t *testing.T) { test(t, filepath.Join(dir, "node-n1")) })
}

// run is one process of the node n1.
type run struct {
	*Storage
	t      *testing.T
	stderr strings.Builder
}

// start opens the storage, and checks the term that it has stored.
func start(t *testing.T, isRestart bool, want raft.Term) *run {
	t.Helper()
	r := &run{t: t}
	var err error
	r.Storage, err = Open(Options{
		Identity: wal.Identity{Node: "n1"}, Restarted: isRestart,
		Log: slog.New(slog.NewTextHandler(&r.stderr, nil)),
	})
	must(t, err)
	saved, err := r.Load()
	must(t, err)
	if saved.Term != want {
		t.Errorf("the node starts in term %d, want %d; its log:\n%s", saved.Term, want, &r.stderr)
	}
	return r
}

func (r *run) store(term raft.Term) *run {
	r.t.Helper()
	must(r.t, r.Write(raft.Update{HardState: &raft.HardState{Term: term}}))
	must(r.t, r.Sync())
	return r
}

func (r *run) exit() {
	r.t.Helper()
	must(r.t, r.Close())
}

func (r *run) wantWarning(cause string) *run {
	r.t.Helper()
	log := r.stderr.String()
	if !strings.Contains(log, "kept in memory") || !strings.Contains(log, cause) {
		r.t.Errorf("want a warning with %q, got:\n%s", cause, log)
	}
	return r
}

func TestLogLastsUntilTheNextTest(t *testing.T) {
	inTest(t, func(t *testing.T, _ string) {
		start(t, first, 0).store(1).exit()
		start(t, restarted, 1).store(2).exit()
		start(t, restarted, 2).exit()
		start(t, first, 0).exit()
		start(t, restarted, 0).exit()
	})
}

func TestRestartWaitsForThePreviousProcess(t *testing.T) {
	inTest(t, func(t *testing.T, _ string) {
		previous := start(t, first, 0)
		time.AfterFunc(lockWait/2, func() { previous.store(1).exit() })
		start(t, restarted, 1).exit()
	})
}

// After two tests have met in a directory, a restart cannot tell whose log it has.
func TestSharedDirectoryIsNeverUsedAgain(t *testing.T) {
	inTest(t, func(t *testing.T, _ string) {
		one := start(t, first, 0).store(1)
		start(t, first, 0).wantWarning(testdir.Variable).store(2).exit()
		one.store(3).exit()
		start(t, restarted, 0).wantWarning(testdir.Variable).exit()
	})
}

func TestNodeFailsIfItCannotRetireASharedDirectory(t *testing.T) {
	inTest(t, func(t *testing.T, dir string) {
		defer start(t, first, 0).exit()
		time.AfterFunc(lockWait/2, func() {
			test := filepath.Dir(dir)
			must(t, os.Rename(test, filepath.Join(t.TempDir(), "moved")))
		})
		_, err := Open(Options{Identity: wal.Identity{Node: "n1"}})
		if err == nil || !strings.Contains(err.Error(), "--data-dir") {
			t.Errorf("got %v", err)
		}
	})
}

func TestNodeRunsInMemoryWithoutADirectory(t *testing.T) {
	inTest(t, func(t *testing.T, dir string) {
		must(t, os.WriteFile(dir, nil, 0o600))
		start(t, first, 0).wantWarning("not a directory").store(1).exit()
		start(t, restarted, 0).exit()
	})
}

func TestDamagedLogIsDeleted(t *testing.T) {
	inTest(t, func(t *testing.T, dir string) {
		start(t, first, 0).store(1).exit()
		logs, _ := filepath.Glob(filepath.Join(dir, "log-*"))
		must(t, os.WriteFile(logs[0], []byte("damaged"), 0o600))
		start(t, restarted, 0).wantWarning("damaged").exit()
		start(t, restarted, 0).store(2).exit()
		start(t, restarted, 2).exit()
	})
}

// A failed write, as on a full disk, does not stop the node. No restart may find the outdated log.
func TestLogIsDeletedAfterAFailedWrite(t *testing.T) {
	inTest(t, func(t *testing.T, dir string) {
		r := start(t, first, 0).store(1)
		r.dir.FS = failingRename{r.dir.FS}
		must(t, r.Write(raft.Update{Snapshot: &raft.Snapshot{Index: 1, Term: 1}}))
		r.wantWarning("permission denied").store(2).exit()
		start(t, restarted, 0).exit()
	})
}

type failingRename struct{ wal.FS }

func (failingRename) Rename(string, string) error { return os.ErrPermission }

func TestBatchOfAnySizeIsOnlyAppended(t *testing.T) {
	inTest(t, func(t *testing.T, dir string) {
		r := start(t, first, 0).store(1)
		for i, size := range []int{10, 100_000} {
			entry := raft.Entry{Index: raft.Index(i + 1), Term: 1, Command: make([]byte, size)}
			must(t, r.Write(raft.Update{Entries: []raft.Entry{entry}}))
		}
		logs, _ := filepath.Glob(filepath.Join(dir, "log-*"))
		info, err := os.Stat(logs[0])
		must(t, err)
		if info.Size() != r.disk.Size() {
			t.Errorf("the file has %d bytes, and the log %d", info.Size(), r.disk.Size())
		}
		r.exit()
	})
}

func TestRestartWithoutALogNamesTheDirectory(t *testing.T) {
	inTest(t, func(t *testing.T, dir string) {
		for _, isLost := range []bool{true, false} {
			r := start(t, restarted, 0)
			r.exit()
			log := r.stderr.String()
			warns := strings.Contains(log, "finds no log") && strings.Contains(log, dir)
			if warns != isLost {
				t.Errorf("with a lost log %t, the node says: %s", isLost, log)
			}
		}
	})
}
