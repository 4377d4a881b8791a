// Package memdir makes directories for the data of nodes in virtual time. On a disk, their syncs
// would be most of a test's work.
package memdir

import (
	"os"
	"testing"
)

// New is t.TempDir in a file system in memory, if the system has one. That may be small, and may
// not allow programs.
func New(t testing.TB) string {
	dir, err := os.MkdirTemp("/dev/shm", "maelraft")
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
