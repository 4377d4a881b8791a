package virtual

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDataDirectoryThatBecameALinkIsNotEmptied(t *testing.T) {
	t.Parallel()
	d, err := New(t.Context(), fake(""))
	if err != nil {
		t.Fatal(err)
	}
	notes := filepath.Join(t.TempDir(), "notes")
	if err := os.WriteFile(notes, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := d.dir.Symlink(filepath.Dir(notes), "n0"); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Start(1, 1); !Is(err, ReplacedDisk) {
		t.Errorf("got %v", err)
	}
	d.Close()
	if _, err := os.Stat(notes); err != nil {
		t.Error(err)
	}
}

func TestEachNodeOfAClusterHasAnEmptyWorkingDirectory(t *testing.T) {
	args := []string{"-c", `mkdir mine && exec "$0" "$@"`, Locate(os.Args[0]), fakeFlag, ""}
	t.Chdir("/")
	d := newDriver(t, Config{Bin: "bin/sh", Args: args, RealRestarts: true})
	for range 2 {
		if _, err := d.Start(1, 2); err != nil {
			t.Fatal(err)
		}
	}
}
