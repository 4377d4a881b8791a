package memdir

import "syscall"

// root returns a file system in memory with ample room, or "". That of a container is often small.
func root() string {
	const path, room = "/dev/shm", 1 << 30
	var fs syscall.Statfs_t
	if syscall.Statfs(path, &fs) != nil || fs.Bavail*uint64(fs.Bsize) < room {
		return ""
	}
	return path
}
