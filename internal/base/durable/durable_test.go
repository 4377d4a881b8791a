package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestMakeDirSyncsEachNewName(t *testing.T) {
	root := t.TempDir()
	a, b := filepath.Join(root, "a"), filepath.Join(root, "a", "b")
	var synced []string
	record := func(path string) error {
		synced = append(synced, path)
		return Sync(path)
	}
	// The second call cannot know whether the first has got as far as its last sync.
	for _, want := range [][]string{{filepath.Dir(root), root, a}, {a}} {
		synced = nil
		if err := makeDir(b, record); err != nil || !slices.Equal(synced, want) {
			t.Errorf("synced %q, %v; want %q", synced, err, want)
		}
	}
	if info, err := os.Stat(b); err != nil || !info.IsDir() {
		t.Errorf("got %v, %v", info, err)
	}
}

func TestFailedSyncFailsOnlyANewDirectory(t *testing.T) {
	root := t.TempDir()
	fail := func(string) error { return fs.ErrPermission }
	if err := makeDir(root, fail); err != nil {
		t.Errorf("an existing directory: %v", err)
	}
	if err := makeDir(filepath.Join(root, "new"), fail); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("a new directory: %v", err)
	}
}

func TestSyncOfAMissingFileFails(t *testing.T) {
	if err := Sync(filepath.Join(t.TempDir(), "missing")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v", err)
	}
}
