//go:build unix

package testdir

import (
	"os"
	"syscall"
)

// isPrivate reports whether a file belongs to this user, and gives no access to others.
func isPrivate(info os.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid() && info.Mode().Perm()&0o077 == 0
}
