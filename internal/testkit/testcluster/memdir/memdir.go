// Package memdir makes directories for the data of nodes in tests. On a disk, their syncs would
// be most of a test's work.
package memdir

import (
	"os"
	"testing"
)

// New is t.TempDir in a file system in memory, if the system has one. It may not allow programs.
func New(t testing.TB) string {
	parent := root()
	if parent == "" {
		return t.TempDir()
	}
	dir, err := os.MkdirTemp(parent, "maelraft")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}
