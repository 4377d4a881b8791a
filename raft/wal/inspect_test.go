package wal_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/wal"
)

// viewOnly is a read-only directory. Every other method calls a nil FS and panics.
type viewOnly struct {
	wal.FS
	of *simfs.FS
	// gone lists generations that List reports once, as if they were replaced before View.
	gone []string
}

func (v *viewOnly) Path(name string) string                  { return v.of.Path(name) }
func (v *viewOnly) Locked() (bool, error)                    { return v.of.Locked() }
func (v *viewOnly) View(name string) (_ wal.View, err error) { return v.of.View(name) }

func (v *viewOnly) List() ([]string, error) {
	names, err := v.of.List()
	gone := v.gone
	v.gone = nil
	return append(names, gone...), err
}

func inspect(t *testing.T, dir wal.FS, want ...string) {
	t.Helper()
	out := inspected(t, dir, true)
	for _, line := range want {
		if !strings.Contains(out, line) {
			t.Errorf("no %q in:\n%s", line, out)
		}
	}
	if strings.Contains(out, "in use") != strings.Contains(strings.Join(want, " "), "in use") {
		t.Errorf("in use or not?\n%s", out)
	}
}

func inspected(t *testing.T, dir wal.FS, withEntries bool) string {
	t.Helper()
	var out strings.Builder
	if err := wal.Inspect(dir, &out, withEntries); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// TestInspectChangesNothing: Inspect only reads, and finds the newest generation even if the node
// has just replaced the listed one. It shows configurations even without withEntries.
func TestInspectChangesNothing(t *testing.T) {
	of := simfs.New(whole(t))
	inspect(t, &viewOnly{of: of, gone: []string{wal.NameOf(9)}}, "checksums   good", "entry       25 term 4")
	for _, withEntries := range []bool{true, false} {
		out := inspected(t, of, withEntries)
		for line, want := range map[string]bool{
			"            members since entry 19: n1 n2 n3, outgoing n1 n2, learners n19.3, witnesses n2\n": true,
			"entry       23 term 4 members: n1 n2 n3, outgoing n1 n2, learners n23.4, witnesses n2\n":      true,
			"entry       24 term 4 by n2 24: command 24 of term 4\n":                                       withEntries,
		} {
			if strings.Contains(out, line) != want {
				t.Errorf("with all entries %v, %q %v:\n%s", withEntries, line, !want, out)
			}
		}
	}
	if of.Steps > 0 {
		t.Errorf("%d steps were taken", of.Steps)
	}
	inspect(t, &viewOnly{of: simfs.New(nil)}, "empty: no log was found")
}

// TestInspectBesideANode: Inspect reports a running node, does not block one from starting, and
// does not report a partial batch as certainly torn.
func TestInspectBesideANode(t *testing.T) {
	of := simfs.New(whole(t))
	s, _, err := open(of, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	of.Fault = func(op simfs.Op) (int, error) { return 30, io.ErrShortWrite }
	if err := s.Write(update{Entries: entries(6, 26, 26)}); err == nil {
		t.Fatal("written")
	}
	inspect(t, &viewOnly{of: of}, "in use      by a running node", "the rest is being written, or torn")
	_ = s.Close()
	inspect(t, &viewOnly{of: of}, "the rest is incomplete")

	path := filepath.Join(t.TempDir(), "data")
	dir, err := wal.Dir(path)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		s, _, err := open(dir, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		inspect(t, dir, "in use      by a running node", "checksums   good")
		if _, _, err := open(dir, io.Discard); !errors.Is(err, wal.ErrLocked) {
			t.Errorf("opened twice: %v", err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		inspect(t, dir, "entries     none", "checksums   good")
	}
}

// busy is a directory whose node writes once a reader has reached the end of the log.
type busy struct {
	*simfs.FS
	write func()
}

func (d busy) View(name string) (wal.View, error) {
	f, err := d.FS.View(name)
	return busyView{f, int64(d.Size(name)), sync.OnceFunc(d.write)}, err
}

type busyView struct {
	wal.View
	end   int64
	write func()
}

func (v busyView) ReadAt(b []byte, offset int64) (int, error) {
	if offset+int64(len(b)) > v.end {
		defer v.write()
	}
	return v.View.ReadAt(b, offset)
}

// Batches that a node syncs while Inspect reads are no damage.
func TestInspectBesideABusyNode(t *testing.T) {
	of := simfs.New(nil)
	s := opened(t, of)
	write := func() {
		for commit := range raft.Index(2) {
			if err := errors.Join(s.Write(update{Commit: commit + 1}), s.Sync()); err != nil {
				t.Error(err)
			}
		}
	}
	inspect(t, busy{of, write}, "in use      by a running node", "the rest is being written")
}

// TestInspectWithoutWritePermission inspects a read-only directory, and one that does not exist.
func TestInspectWithoutWritePermission(t *testing.T) {
	above := t.TempDir()
	path := filepath.Join(above, "data")
	writeImage(t, path, whole(t))
	if err := os.WriteFile(filepath.Join(path, "lock"), nil, 0o444); err != nil {
		t.Fatal(err)
	}
	for name, mode := range map[string]os.FileMode{filepath.Join(path, wal.NameOf(4)): 0o444, path: 0o555, above: 0o755, filepath.Dir(above): 0o755} {
		if err := os.Chmod(name, mode); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { _ = os.Chmod(path, 0o755) })
	dir, err := wal.Dir(path)
	if err != nil {
		t.Fatal(err)
	}
	asNobody(t, func() {
		if _, err := os.Create(filepath.Join(path, "new")); err == nil {
			t.Error("this user may write")
		}
		inspect(t, dir, "checksums   good", "entry       25 term 4")
	})
	nowhere, err := wal.Dir(filepath.Join(above, "nowhere"))
	if err != nil {
		t.Fatal(err)
	}
	if inUse, err := nowhere.Locked(); inUse || err != nil {
		t.Errorf("a directory that does not exist is in use: %v, %v", inUse, err)
	}
	if _, err := dir.View(wal.NameOf(3)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file that does not exist: %v", err)
	}
	if err := wal.Inspect(nowhere, io.Discard, false); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a directory that does not exist: %v", err)
	}
	if _, err := os.Stat(filepath.Join(above, "nowhere")); err == nil {
		t.Error("Inspect created the directory")
	}
}

func TestInspectShowsRefusals(t *testing.T) {
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	if err == nil {
		refused := raft.Entry{
			Index: 1, Term: 1, Config: &raft.Configuration{Index: 1, Voters: []raft.NodeID{"n1"}},
			Request: core.RequestID{Node: "n1", Seq: 1}, Command: []byte(raft.ErrNoMember),
		}
		err = errors.Join(s.Write(update{Entries: []raft.Entry{refused}}), s.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	inspect(t, fs, "entry       1 term 1 members: n1 (a change was refused: the node is no member)")
}

// Inspect prints a line only if it applies to the directory.
func TestInspectLines(t *testing.T) {
	log := logOf(noOps(1, 1))[wal.NameOf(1)]
	old := wal.Downgrade(log, 1, 8)
	tornLog := logOf(noOps(1, 1), torn)[wal.NameOf(1)]
	command := func(c string) map[string][]byte {
		return logOf(batch{first: 1}.body() + "\x01\x02n1\x07" + text(c))
	}
	beside := func(name string) map[string][]byte {
		return map[string][]byte{wal.NameOf(1): log, name: {}}
	}
	for name, c := range map[string]struct {
		files      map[string][]byte
		inUse      bool
		has, lacks string
	}{
		"identity":           {only(log), false, "n1 of cluster test\n", "began"},
		"initial voters":     {whole(t), false, "which began with n1 n2 n3", "unknown"},
		"no identity":        {only(flipped(log, 0)), false, "node        unknown", "sealed"},
		"intact":             {only(log), false, "good in the whole log", "migrates"},
		"no snapshot":        {only(log), false, "snapshot    none", "members since"},
		"old format":         {only(old), false, "migrates it", "sealed"},
		"old commit index":   {only(old), false, "format 8", "commit"},
		"old and damaged":    {only(flipped(old, 1)), false, "DAMAGED at byte 43", "migrates"},
		"unknown format":     {only(append([]byte("MRL\x63"), log...)), false, "directory", "term"},
		"torn":               {only(tornLog), false, "cuts it off", "recovered"},
		"torn, and a seal":   {only(flipped(tornLog, 1)), false, "cuts it off", "no data is"},
		"torn, and a vote":   {logOf(torn, noOps(1, 2)), false, "later records: term 2", "DAMAGED"},
		"malformed":          {logOf(noOps(1, 1), seal), true, "DAMAGED", "recovered"},
		"damaged and in use": {damagedInTheMiddle(t), true, "DAMAGED", "salvage"},
		"unfinished":         {beside(wal.NameOf(2) + ".new"), false, "left over", "in progress"},
		"older generation":   {beside(wal.NameOf(0)), true, "left over", "in progress"},
		"no-op":              {only(log), false, "1 term 1 no-op\n", " by "},
		"control character":  {command("a\nb"), false, `by n1 7: "a\nb"`, "a\nb"},
		"invalid UTF-8":      {command("a\xff"), false, `by n1 7: "a`, "\xff"},
	} {
		dir := simfs.New(c.files)
		if c.inUse {
			_, _ = dir.Lock()
		}
		var out strings.Builder
		_ = wal.Inspect(dir, &out, true)
		if !strings.Contains(out.String(), c.has) || strings.Contains(out.String(), c.lacks) {
			t.Errorf("%s: want %q and no %q in:\n%s", name, c.has, c.lacks, &out)
		}
	}
}

func damagedInTheMiddle(t *testing.T) map[string][]byte {
	image, name := histories()["no snapshot"].closed(t)
	return only(flipped(image[name], -11))
}

// Without a running node, a record that is intact only at the second reading is a disk fault.
func TestInspectReportsUnstableData(t *testing.T) {
	of := simfs.New(nil)
	must(t, opened(t, of).Close())
	flip := func() { of.Flip(wal.NameOf(1), 8*of.Size(wal.NameOf(1))-1) }
	flip()
	wantError(t, wal.Inspect(busy{of, flip}, io.Discard, false), "is damaged")
}
