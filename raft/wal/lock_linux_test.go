package wal

import (
	"os"
	"syscall"
	"testing"
)

// A duplicate of a descriptor shares its lock, as the one in a forked child does.
func TestCloseReleasesInheritedLocks(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	d := &dir{path: t.TempDir()}
	for range 2 {
		held, err := d.Lock()
		must(err)
		log, err := d.Create("log")
		must(err)
		for _, f := range []*os.File{d.held, log.(*file).File} {
			inherited, err := syscall.Dup(int(f.Fd()))
			must(err)
			t.Cleanup(func() { syscall.Close(inherited) })
		}
		must(log.Close())
		must(held.Close())
	}
}
