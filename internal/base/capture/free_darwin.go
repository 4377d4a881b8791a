package capture

import "syscall"

// blockBytes returns the unit of a disk's block counts.
func blockBytes(disk *syscall.Statfs_t) uint64 { return uint64(disk.Bsize) }
