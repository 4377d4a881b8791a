package disk

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// The bench creates the node's new files itself, and hands over their descriptors. Otherwise it
// would have to find each file by its name, which the node may have changed by then.

// opening is a call that opens a file for writing.
type opening struct {
	path        string
	flags, mode uint64
}

// doubt returns why a write to the file may be durable without a sync, or "".
func (o opening) doubt() string {
	if o.flags&unix.O_DSYNC == 0 { // O_SYNC includes that bit
		return ""
	}
	return "the node has opened it with O_SYNC or O_DSYNC"
}

// isBuffered reports whether a write through the new descriptor may need a sync.
func (o opening) isBuffered() bool {
	return o.flags&unix.O_ACCMODE != unix.O_RDONLY && o.flags&unix.O_DSYNC == 0
}

// open enters the file that a call opens. The call may be complete afterwards.
func (l *ledger) open(r *report, o opening) {
	l.update(func() error {
		if _, err := os.Lstat(o.path); err != nil && l.create(r, o) {
			o.path = fmt.Sprint("/proc/self/fd/", r.descriptor.Fd())
		} else {
			l.noteOutside(o)
		}
		added, err := l.add(o)
		if added == nil {
			return err
		}
		return l.copy(added)
	})
}

// create executes a call that creates a file in the directory, and reports whether it has. If it
// has not, the kernel executes the call, and gives the node any error.
func (l *ledger) create(r *report, o opening) bool {
	parent, _ := filepath.Split(o.path)
	if o.flags&unix.O_CREAT == 0 || o.flags&unix.O_PATH != 0 || !l.contains(parent) {
		return false
	}
	umask, isOurUser := r.thread.umask()
	if !isOurUser {
		return false
	}
	mode := uint32(o.mode) & 0o7777 &^ umask
	fd, err := unix.Open(o.path, int(o.flags)|unix.O_EXCL|unix.O_CLOEXEC, mode)
	if err != nil {
		return false
	}
	_ = unix.Fchmod(fd, mode) // the bench's own umask may have removed more
	r.descriptor, r.opening = os.NewFile(uintptr(fd), o.path), o
	return true
}

// handOver completes a call with the descriptor of the file that the bench has created. After an
// error, the file is gone again.
func (r *report) handOver(listener int) error {
	fd, err := addDescriptor(listener, r.id, r.descriptor, uint32(r.opening.flags&unix.O_CLOEXEC))
	_ = r.descriptor.Close() // the bench has not written
	if err != nil {
		_ = os.Remove(r.opening.path)
		return err
	}
	_ = send(listener, response{id: r.id, value: int64(fd)}) // it fails only after a kill
	return nil
}
