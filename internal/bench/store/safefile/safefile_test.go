package safefile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestReadStopsAtItsLimit(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, Write(dir, "fits", make([]byte, 1<<20)))
	must(t, Write(dir, "large", make([]byte, 1<<20+1)))
	if content, err := Read(filepath.Join(dir, "fits"), 1); err != nil || len(content) != 1<<20 {
		t.Errorf("read %d bytes: %v", len(content), err)
	}
	for _, path := range []string{filepath.Join(dir, "large"), "/dev/zero"} {
		_, err := Read(path, 1)
		if err == nil || !strings.Contains(errors.Unwrap(err).Error(), "larger than 1 MiB") {
			t.Errorf("%s: %v", path, err)
		}
	}
	if _, err := Read(filepath.Join(dir, "missing"), 1); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

// withLinks returns a directory whose entries file, dir and data/dir lead to the user's files.
// Those must be unchanged at the end of the test.
func withLinks(t *testing.T) string {
	t.Helper()
	own, users := t.TempDir(), t.TempDir()
	notes := filepath.Join(users, "notes")
	must(t, os.WriteFile(notes, []byte("mine"), 0o644))
	must(t, os.Mkdir(filepath.Join(own, "data"), 0o755))
	must(t, os.Symlink(notes, filepath.Join(own, "file")))
	must(t, os.Symlink(users, filepath.Join(own, "dir")))
	must(t, os.Symlink(users, filepath.Join(own, "data", "dir")))
	t.Cleanup(func() {
		if content, err := os.ReadFile(notes); string(content) != "mine" {
			t.Errorf("the user's file has %q: %v", content, err)
		}
	})
	return own
}

func TestWritingFollowsNoLinkOut(t *testing.T) {
	t.Parallel()
	dir := withLinks(t)
	for _, name := range []string{"file", "dir/notes"} {
		if Write(dir, name, nil) == nil {
			t.Errorf("wrote %s", name)
		}
		if _, err := Append(dir, name); err == nil {
			t.Errorf("opened %s", name)
		}
	}
}

func TestEmptyFollowsNoLink(t *testing.T) {
	t.Parallel()
	root, err := os.OpenRoot(withLinks(t))
	must(t, err)
	defer func() { must(t, root.Close()) }()
	if err := Empty(root, "dir"); !errors.Is(err, ErrReplaced) {
		t.Errorf("emptying a link: %v", err)
	}
	for _, dir := range []string{"data", "new"} {
		must(t, Empty(root, dir))
		if entries, err := fs.ReadDir(root.FS(), dir); err != nil || len(entries) > 0 {
			t.Errorf("%s has %v: %v", dir, entries, err)
		}
	}
}
