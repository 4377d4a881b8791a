package disk

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// This file enters the files that the node opens for writing. The report of a call precedes the
// call, so a new file does not exist yet. The ledger looks for it at each later report. The file
// still has its first name then, because a rename is reported too.

// opening is a call that opens a file for writing.
type opening struct {
	path  string
	flags uint64
}

// doubt returns why a write to the file may be durable without a sync, or "".
func (o opening) doubt() string {
	if o.flags&unix.O_DSYNC == 0 { // O_SYNC includes that bit
		return ""
	}
	return "the node has opened it with O_SYNC or O_DSYNC"
}

// truncates reports whether the call empties an existing file.
func (o opening) truncates() bool { return o.flags&(unix.O_TRUNC|unix.O_EXCL) == unix.O_TRUNC }

// open enters the file that a thread is about to open.
func (l *ledger) open(t thread, o opening) {
	l.update(t, func() error {
		if l.isCreation(o) {
			l.creations[t] = o
			return nil
		}
		l.noteOutside(o)
		f, isNew, err := l.add(o)
		if f == nil {
			return err
		}
		if isNew {
			earlier, err := l.copy(f, allOf(f.id))
			if err != nil {
				return err
			}
			l.commit(earlier)
		}
		if o.truncates() {
			f.noteSize(0)
		}
		return nil
	})
}

// isCreation reports whether a call creates a file in the directory.
func (l *ledger) isCreation(o opening) bool {
	_, err := os.Lstat(o.path)
	parent, _ := filepath.Split(o.path)
	return err != nil && o.flags&unix.O_CREAT != 0 && l.contains(parent)
}

// findCreated enters the files that the node has created. It drops a creation without a file once
// its thread has made another call, as caller has, or has exited.
func (l *ledger) findCreated(caller thread) error {
	for t, o := range l.creations {
		isOver := t == caller || t.hasExited()
		info, err := os.Lstat(o.path)
		if err != nil && !isOver {
			continue
		}
		delete(l.creations, t)
		if err == nil && l.isUntouched(info) {
			continue // the node has deleted the new file, and has given an old one its name
		}
		if _, _, err := l.add(o); err != nil {
			return err
		}
	}
	return nil
}

// add returns the file of an opening, or nil if the ledger cannot follow it. A file that is new to
// the ledger has no durable data.
func (l *ledger) add(o opening) (f *file, isNew bool, err error) {
	info, err := os.Stat(o.path)
	if err != nil || !info.Mode().IsRegular() {
		return nil, false, nil
	}
	f = l.files[idOf(info)]
	if f != nil {
		f.doubt = cmp.Or(f.doubt, o.doubt())
		return f, false, nil
	}
	if !l.contains(o.path) {
		return nil, false, nil
	}
	if len(l.files) >= l.sweepAt {
		l.forgetDeleted()
	}
	if len(l.files) >= MaxFiles {
		return nil, false, errTooLarge
	}
	handle, err := openSame(o.path, info)
	if handle == nil {
		return nil, false, err
	}
	f = &file{File: handle, id: idOf(info), doubt: o.doubt(), truncations: map[int]int64{}}
	l.files[f.id] = f
	return f, true, nil
}

// openSame opens a file for reading. It returns nil if the bench may not, or if another thread has
// removed or replaced the file.
func openSame(path string, info fs.FileInfo) (*os.File, error) {
	handle, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if opened, err := handle.Stat(); err != nil || !os.SameFile(opened, info) {
		return nil, handle.Close()
	}
	// Reading ahead would fill the holes of a preallocated file with zeros to copy.
	_ = unix.Fadvise(int(handle.Fd()), 0, 0, unix.FADV_RANDOM)
	return handle, nil
}
