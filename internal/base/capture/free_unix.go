//go:build linux || darwin

package capture

import (
	"math"
	"syscall"
)

// freeBytes returns the free space on the disk of a directory, or math.MaxInt64 if that is unknown.
func freeBytes(dir string) int64 {
	var disk syscall.Statfs_t
	if syscall.Statfs(dir, &disk) != nil {
		return math.MaxInt64
	}
	return availableBytes(&disk)
}

func availableBytes(disk *syscall.Statfs_t) int64 {
	if disk.Blocks == 0 { // as on some FUSE disks
		return math.MaxInt64
	}
	return int64(min(disk.Bavail*blockBytes(disk), math.MaxInt64))
}

// isSameDisk reports whether two directories are on one file system.
func isSameDisk(a, b string) bool {
	var x, y syscall.Stat_t
	return syscall.Stat(a, &x) == nil && syscall.Stat(b, &y) == nil && x.Dev == y.Dev
}
