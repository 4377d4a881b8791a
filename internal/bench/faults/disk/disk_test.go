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
	if _, err := d.Wipe(); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(dir)
	if _, statErr := os.Stat(outside); len(entries) > 0 || errors.Join(err, statErr) != nil {
		t.Errorf("got %v, %v, %v", entries, err, statErr)
	}
}

func TestWipeSaysWhetherItFoundData(t *testing.T) {
	for contents, want := range map[string]bool{"": false, "a": true} {
		dir := t.TempDir()
		d, err := New(dir, false)
		err = errors.Join(err, os.Mkdir(filepath.Join(dir, "sub"), 0o755),
			os.WriteFile(filepath.Join(dir, "sub", "log"), []byte(contents), 0o644))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := d.Wipe(); got != want || err != nil {
			t.Errorf("a file has %q: got %v, %v", contents, got, err)
		}
	}
}
