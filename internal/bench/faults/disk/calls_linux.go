package disk

import (
	"encoding/binary"
	"os"

	"golang.org/x/sys/unix"
)

// systemCall says what a system call means for a disk.
type systemCall struct {
	// If flags is not 0, the call matters only if argument flagsArg has one of those bits.
	flagsArg uint32
	flags    uint64

	syncs      bool // a slow disk delays it
	hidesSyncs bool // the bench refuses it
	opens      bool // argument flagsArg has the flags of open
	record     recorder
}

// recorder enters a call in the ledger, before the kernel executes it.
type recorder func(*ledger, *report) error

const writable = unix.O_WRONLY | unix.O_RDWR | unix.O_CREAT

// systemCalls has the calls that can make data durable, and those that open a file to write,
// resize it or give it another name. sync_file_range and O_DIRECT are not among them, because they
// leave data in the drive's cache.
var systemCalls = map[string]systemCall{
	"fsync":     {syncs: true, record: syncFile},
	"fdatasync": {syncs: true, record: syncFile},
	"sync":      {syncs: true, record: syncAll},
	"syncfs":    {syncs: true, record: syncAll},
	"msync":     {syncs: true, record: syncMapping, flagsArg: 2, flags: unix.MS_SYNC},
	"pwritev2": {
		syncs: true, record: writeThrough, flagsArg: 5, flags: unix.RWF_SYNC | unix.RWF_DSYNC,
	},

	// Most programs then use the calls above. Node.js asks for a ring even if it needs none.
	"io_uring_setup": {hidesSyncs: true},
	"io_submit":      {record: unknownEffect("the node uses Linux's asynchronous I/O")},

	"open":    {record: open, opens: true, flagsArg: 1, flags: writable},
	"creat":   {record: creat},
	"openat":  {record: openat, opens: true, flagsArg: 2, flags: writable},
	"openat2": {record: openat2},

	"truncate":  {record: truncate},
	"ftruncate": {record: ftruncate},
	"fallocate": {record: fallocate},

	"rename":    {record: rename},
	"renameat":  {record: renameat},
	"renameat2": {record: renameat},
	"link":      {record: rename},
	"linkat":    {record: renameat},
}

// foreignCall stands for any call whose numbering the bench does not know.
var foreignCall = systemCall{
	record: unknownEffect("the node is a program for another architecture"),
}

// reportedCalls returns the calls that a disk needs to see.
func (d *Disk) reportedCalls() map[string]systemCall {
	if d.ledger != nil {
		return systemCalls
	}
	calls := map[string]systemCall{}
	for name, c := range systemCalls {
		if c.opens {
			c.flags = unix.O_DSYNC // only those files matter to a slow disk
		}
		if c.syncs || c.hidesSyncs || c.opens {
			calls[name] = c
		}
	}
	return calls
}

func syncFile(l *ledger, r *report) error {
	id, err := r.thread.file(r.args[0])
	r.copies = l.beginSync(r.thread, func() []extent { return []extent{allOf(id)} })
	return err
}

func syncAll(l *ledger, r *report) error {
	r.copies = l.beginSync(r.thread, l.allFiles)
	return nil
}

// syncMapping follows mm/msync.c. A gap in the range fails the call, but does not stop it.
func syncMapping(l *ledger, r *report) error {
	start, length, flags := uintptr(r.args[0]), uintptr(r.args[1]), int32(r.args[2])
	pageMask := uintptr(os.Getpagesize() - 1)
	if start&pageMask != 0 || flags&^unix.MS_INVALIDATE != unix.MS_SYNC {
		r.syncsNothing = true // it fails with EINVAL
		return nil
	}
	ranges, err := r.thread.sharedRanges(start, start+(length+pageMask)&^pageMask)
	r.syncsNothing = len(ranges) == 0
	r.copies = l.beginSync(r.thread, func() []extent { return l.extentsOf(ranges) })
	return err
}

func writeThrough(l *ledger, r *report) error {
	id, err := r.thread.file(r.args[0])
	l.change(r.thread, id, func(f *file) {
		f.doubt = "the node writes it with RWF_SYNC or RWF_DSYNC"
	})
	return err
}

func truncate(l *ledger, r *report) error {
	path, err := r.thread.path(unix.AT_FDCWD, r.args[0])
	if info, statErr := os.Stat(path); statErr == nil {
		setSize(l, r, idOf(info))
	}
	return err
}

func ftruncate(l *ledger, r *report) error {
	id, err := r.thread.file(r.args[0])
	setSize(l, r, id)
	return err
}

func fallocate(l *ledger, r *report) error {
	id, err := r.thread.file(r.args[0])
	mode, end := r.args[1], int64(r.args[2]+r.args[3])
	if mode&unix.FALLOC_FL_KEEP_SIZE == 0 {
		l.change(r.thread, id, func(f *file) { f.reserved = max(f.reserved, end) })
	}
	return err
}

// setSize enters a call whose second argument is the new size of a file.
func setSize(l *ledger, r *report, id fileID) {
	if size := int64(r.args[1]); size >= 0 {
		l.change(r.thread, id, func(f *file) { f.noteSize(size) })
	}
}

func rename(l *ledger, r *report) error {
	path, err := r.thread.path(unix.AT_FDCWD, r.args[1])
	l.rename(r.thread, path)
	return err
}

func renameat(l *ledger, r *report) error {
	path, err := r.thread.path(int32(r.args[2]), r.args[3])
	l.rename(r.thread, path)
	return err
}

func unknownEffect(why string) recorder {
	return func(l *ledger, _ *report) error {
		l.doubtEveryFile(why)
		return nil
	}
}

func open(l *ledger, r *report) error {
	return openPath(l, r, unix.AT_FDCWD, r.args[0], r.args[1])
}

func creat(l *ledger, r *report) error {
	return openPath(l, r, unix.AT_FDCWD, r.args[0], unix.O_CREAT|unix.O_WRONLY|unix.O_TRUNC)
}

func openat(l *ledger, r *report) error {
	return openPath(l, r, int32(r.args[0]), r.args[1], r.args[2])
}

func openat2(l *ledger, r *report) error {
	how := make([]byte, 8) // the flags come first in struct open_how
	if _, err := r.thread.read(how, r.args[2]); err != nil {
		return err
	}
	flags := binary.NativeEndian.Uint64(how)
	if flags&writable == 0 {
		return nil
	}
	return openPath(l, r, int32(r.args[0]), r.args[1], flags)
}

// openPath enters an opening of the path at an address.
func openPath(l *ledger, r *report, dir int32, address, flags uint64) error {
	path, err := r.thread.path(dir, address)
	if err == nil {
		l.open(r.thread, opening{path, flags})
	}
	return err
}
