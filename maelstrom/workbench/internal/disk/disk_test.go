package disk

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestWipeEmptiesOnlyItsDirectory(t *testing.T) {
	dir, outside := t.TempDir(), filepath.Join(t.TempDir(), "kept")
	d, err := New(dir, false)
	locked := filepath.Join(dir, "locked")
	err = errors.Join(err, os.WriteFile(outside, nil, 0o644), os.Mkdir(locked, 0o755),
		os.Symlink(filepath.Dir(outside), filepath.Join(locked, "link")), os.Chmod(locked, 0o500))
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Wipe(); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(dir)
	if _, statErr := os.Stat(outside); len(entries) > 0 || errors.Join(err, statErr) != nil {
		t.Errorf("got %v, %v, %v", entries, err, statErr)
	}
}
