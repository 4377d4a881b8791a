package backup

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"slices"
	"strings"
	"syscall"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

const (
	testState        = "a state"
	testIdentityFile = "identity.json"
)

var testIdentity = wal.Identity{Node: "n1", Cluster: "test", Voters: []raft.NodeID{"n1", "n2"}}

// restoreTo restores a backup for a service that accepts only testState.
func restoreTo(dir wal.FS, text []byte) error {
	r, err := NewReader(bytes.NewReader(text))
	if err != nil {
		return err
	}
	_, err = Restore(r, Target{
		Dir: dir, Identity: testIdentity, IdentityFile: testIdentityFile,
		NewIdentity: func(origin string) []byte { return []byte("<" + origin + ">") },
		CheckState: func(state io.Reader) error {
			if got, err := io.ReadAll(state); err != nil || string(got) != testState {
				return errors.Join(err, errors.New("unknown state"))
			}
			return nil
		},
	})
	return err
}

// wantRestored checks that a node would start with the whole backup.
func wantRestored(t *testing.T, dir wal.FS) {
	t.Helper()
	names, _ := dir.List()
	if len(names) != 2 || names[0] != testIdentityFile || CheckFinished(dir) != nil {
		t.Fatalf("the directory has %v", names)
	}
	f, _ := dir.View(testIdentityFile)
	if id, _ := io.ReadAll(io.NewSectionReader(f, 0, 1000)); !bytes.HasSuffix(id, []byte(">")) {
		t.Fatalf("the identity is %q", id)
	}
	disk, err := wal.Open(wal.Options{
		FS: dir, Identity: testIdentity, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	saved, err := disk.Load()
	s := saved.Snapshot
	if err != nil || string(s.State) != testState || s.Index != raft.Index(testHeader.Index) ||
		s.Term != saved.Term || !slices.Equal(s.Config.Voters, testIdentity.Voters) {
		t.Fatalf("got %+v, %v", saved, err)
	}
}

func wantEmpty(t *testing.T, dir wal.FS) {
	t.Helper()
	if names, _ := dir.List(); len(names) > 0 {
		t.Fatalf("the directory has %v", names)
	}
}

// wantRepeatable checks that an interrupted restore is complete, or else that no node would start
// on a part of it, and that it can be repeated.
func wantRepeatable(t *testing.T, dir wal.FS) {
	t.Helper()
	names, _ := dir.List()
	if !slices.ContainsFunc(names, func(n string) bool { return strings.HasPrefix(n, logPrefix) }) {
		if len(names) > 0 && CheckFinished(dir) == nil {
			t.Fatalf("a node would start with %v", names)
		}
		if err := restoreTo(dir, backupOf(t, testState)); err != nil {
			t.Fatalf("the repeat with %v: %v", names, err)
		}
	}
	wantRestored(t, dir)
}

func TestRestoreSurvivesACrashAtEachStep(t *testing.T) {
	unfinished := map[string][]byte{testIdentityFile: {1}, stagePrefix + "log-0000000002": {2}}
	for _, files := range []map[string][]byte{nil, unfinished} {
		for step, done := 1, false; !done; step++ {
			dir := simfs.New(files)
			dir.CrashAt(step)
			err := restoreTo(dir, backupOf(t, testState))
			if done = !dir.Down(); done && err != nil {
				t.Fatal(err)
			}
			for _, image := range dir.Left() { // the power has failed
				if done {
					wantRestored(t, simfs.New(image))
				}
				wantRepeatable(t, simfs.New(image))
			}
			dir.Reopen() // only the process was killed
			wantRepeatable(t, dir)
		}
	}
}

func TestRestoreSurvivesAFullDiskAtEachStep(t *testing.T) {
	for step, done := 1, false; !done; step++ {
		dir := simfs.New(nil)
		dir.Fault = func(op simfs.Op) (int, error) {
			if dir.Steps < step || op != simfs.Create && op != simfs.Write && op != simfs.Rename {
				return 0, nil
			}
			return 1, raft.ErrFull
		}
		err := restoreTo(dir, backupOf(t, testState))
		if done = err == nil; !done {
			wantEmpty(t, dir)
		}
		dir.Reopen()
		wantRepeatable(t, dir)
	}
}

func TestRestoreIsRepeatableAfterEachFailedSync(t *testing.T) {
	for _, failures := range []int{1, 100} {
		for first, done := 1, false; !done; first++ {
			dir, syncs := simfs.New(nil), 0
			dir.Fault = func(op simfs.Op) (int, error) {
				if op != simfs.SyncDir {
					return 0, nil
				}
				if syncs++; syncs < first || syncs >= first+failures {
					return 0, nil
				}
				return 0, syscall.EIO
			}
			done = restoreTo(dir, backupOf(t, testState)) == nil
			dir.Fault = nil
			if !done {
				if err := restoreTo(dir, backupOf(t, testState)); err != nil {
					t.Fatalf("the repeat after sync %d has failed: %v", first, err)
				}
			}
			wantRestored(t, dir)
		}
	}
}

func TestBadBackupLeavesNothing(t *testing.T) {
	whole := backupOf(t, testState)
	bad := [][]byte{backupOf(t, "another service's state")}
	for at := range whole {
		bad = append(bad, whole[:at], slices.Concat(whole[:at], []byte{whole[at] ^ 1}, whole[at+1:]))
	}
	for _, text := range bad {
		dir := simfs.New(nil)
		if restoreTo(dir, text) == nil {
			t.Fatalf("restored %q", text)
		}
		wantEmpty(t, dir)
	}
}

func TestRestoreNeverOverwrites(t *testing.T) {
	for _, names := range [][]string{
		{"log-0000000001"},
		{"README"},
		{testIdentityFile},
		{"restore-notes.txt"},
		{testIdentityFile, "log-0000000001", stagePrefix + "log-0000000001"},
	} {
		files := map[string][]byte{}
		for _, name := range names {
			files[name] = []byte("data")
		}
		dir := simfs.New(files)
		if err := restoreTo(dir, backupOf(t, testState)); err == nil || dir.Steps > 0 {
			t.Errorf("%v: got %v after %d changes", names, err, dir.Steps)
		}
	}
	inUse := simfs.New(nil)
	_, _ = inUse.Lock()
	if err := restoreTo(inUse, backupOf(t, testState)); err == nil || inUse.Steps > 0 {
		t.Errorf("a locked directory: got %v after %d changes", err, inUse.Steps)
	}
}

func TestRestoreIntoANewVolume(t *testing.T) {
	dir := simfs.New(map[string][]byte{"lost+found": nil, ".snapshot": nil})
	err := restoreTo(dir, backupOf(t, testState))
	if err = errors.Join(err, dir.Remove("lost+found"), dir.Remove(".snapshot")); err != nil {
		t.Fatal(err)
	}
	wantRestored(t, dir)
}
