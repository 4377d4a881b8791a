//go:build linux || darwin

package capture

import (
	"math"
	"os"
	"syscall"
)

// freeBytes returns the free space on the disk of a file, or math.MaxInt64 if that is unknown.
func freeBytes(f *os.File) int64 {
	var disk syscall.Statfs_t
	if syscall.Fstatfs(int(f.Fd()), &disk) != nil || disk.Blocks == 0 { // as on some FUSE disks
		return math.MaxInt64
	}
	return int64(min(disk.Bavail*uint64(disk.Bsize), math.MaxInt64))
}
