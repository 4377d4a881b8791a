package disk

import (
	"encoding/binary"
	"maps"

	"golang.org/x/sys/unix"
)

// systemCall says what a system call means for a disk.
type systemCall struct {
	// If flags is not 0, the call matters only if argument flagsArg has one of those bits.
	flagsArg uint32
	flags    uint64

	syncs      bool // a slow disk delays it
	hidesSyncs bool // the bench refuses it
	record     recorder
}

// recorder enters a call in the ledger, before the kernel executes it.
type recorder func(l *ledger, t thread, args [6]uint64) error

const writable = unix.O_WRONLY | unix.O_RDWR | unix.O_CREAT

// systemCalls has the calls that can make data durable, and those that say which file is which.
// sync_file_range and O_DIRECT are not among them, because they leave data in the drive's cache.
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
	"io_submit":      {record: doubtAll("the node uses Linux's asynchronous I/O")},

	"open":    {record: open, flagsArg: 1, flags: writable},
	"creat":   {record: creat},
	"openat":  {record: openat, flagsArg: 2, flags: writable},
	"openat2": {record: openat2},

	"rename":    {record: changeName},
	"renameat":  {record: changeName},
	"renameat2": {record: changeName},
	"link":      {record: changeName},
	"linkat":    {record: changeName},
	"unlink":    {record: changeName},
	"unlinkat":  {record: changeName},
}

// foreignCall stands for any call whose numbering the bench does not know.
var foreignCall = systemCall{record: doubtAll("the node is a program for another architecture")}

// reportedCalls returns the calls that a disk needs to see.
func (d *Disk) reportedCalls() map[string]systemCall {
	calls := maps.Clone(systemCalls)
	maps.DeleteFunc(calls, func(_ string, c systemCall) bool {
		return d.ledger == nil && !c.syncs && !c.hidesSyncs
	})
	return calls
}

func syncFile(l *ledger, t thread, args [6]uint64) error {
	id, err := t.file(args[0])
	l.sync(id)
	return err
}

func syncAll(l *ledger, _ thread, _ [6]uint64) error {
	l.syncAll()
	return nil
}

func syncMapping(l *ledger, t thread, args [6]uint64) error {
	inodes, err := t.mappedInodes(args[0], args[1])
	l.syncInodes(inodes)
	return err
}

func writeThrough(l *ledger, t thread, args [6]uint64) error {
	id, err := t.file(args[0])
	l.doubt(id, "the node writes it with RWF_SYNC or RWF_DSYNC")
	return err
}

func doubtAll(why string) recorder {
	return func(l *ledger, _ thread, _ [6]uint64) error {
		l.doubtAll(why)
		return nil
	}
}

func changeName(l *ledger, _ thread, _ [6]uint64) error {
	l.beforeNameChange()
	return nil
}

func open(l *ledger, t thread, args [6]uint64) error {
	return openPath(l, t, unix.AT_FDCWD, args[0], args[1])
}

func creat(l *ledger, t thread, args [6]uint64) error {
	return openPath(l, t, unix.AT_FDCWD, args[0], unix.O_CREAT|unix.O_WRONLY)
}

func openat(l *ledger, t thread, args [6]uint64) error {
	return openPath(l, t, int32(args[0]), args[1], args[2])
}

func openat2(l *ledger, t thread, args [6]uint64) error {
	how := make([]byte, 8) // the flags, which come first in struct open_how
	if _, err := t.read(how, args[2]); err != nil {
		return err
	}
	if flags := binary.NativeEndian.Uint64(how); flags&writable != 0 {
		return openPath(l, t, int32(args[0]), args[1], flags)
	}
	return nil
}

func openPath(l *ledger, t thread, dir int32, address, flags uint64) error {
	path, err := t.path(dir, address)
	if err != nil {
		return err
	}
	doubt := ""
	if flags&unix.O_DSYNC != 0 { // O_SYNC includes that bit
		doubt = "the node has opened it with O_SYNC or O_DSYNC"
	}
	l.open(path, flags&unix.O_CREAT != 0, doubt)
	return nil
}
