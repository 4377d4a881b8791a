package capture

import (
	"cmp"
	"syscall"
)

// blockBytes returns the unit of a disk's block counts. Bsize is only the best size for a transfer,
// which is far larger on NFS and virtiofs.
func blockBytes(disk *syscall.Statfs_t) uint64 { return uint64(cmp.Or(disk.Frsize, disk.Bsize)) }
