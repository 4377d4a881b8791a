package disk

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// ledger knows what is durable in each file that the node has opened for writing in its directory.
// It follows files and not names, so renames and links change nothing. A kill changes nothing
// either: what one process has not synced, a power cut can still take from the next.
type ledger struct {
	dir string

	mu    sync.Mutex
	files map[fileID]*file
	// untouched has the files that the directory had when the ledger began.
	untouched     map[fileID]version
	bytes         int64  // in all durable images
	earlyBytes    int64  // in the images of slow syncs
	sweepAt       int    // the number of files at which to look for deleted ones
	doubtAboutAll string // why the ledger may lack a sync of any file, or ""
	err           error  // why it has given up, or nil

	serving []period
	outside map[string]time.Time // when the node last opened each path outside the directory
}

// fileID identifies a file for as long as it is open.
type fileID struct{ device, inode uint64 }

func idOf(info fs.FileInfo) fileID {
	stat := info.Sys().(*syscall.Stat_t)
	return fileID{uint64(stat.Dev), stat.Ino}
}

// file is an entry of the ledger.
type file struct {
	*os.File
	durable image
	doubt   string // why more than that may be durable, or ""
	// isBuffered reports that the node has opened it for writes that need a sync.
	isBuffered bool
	// copies counts the images that were taken of it, and durableCopy is the number of durable.
	copies, durableCopy int
}

// needsImage reports whether a cut uses the durable image: to restore it, or to compare with it.
func (f *file) needsImage() bool { return f.doubt == "" || f.isBuffered }

// firstSweep is the number of files up to which deleted ones may stay in the ledger.
const firstSweep = 16

func newLedger(dir string) *ledger {
	l := &ledger{dir: dir}
	l.begin()
	return l
}

// begin takes all that is in the directory as durable.
func (l *ledger) begin() {
	l.forgetAll()
	l.doubtAboutAll, l.err = "", nil
	l.serving, l.outside = nil, map[string]time.Time{}
	l.untouched = map[fileID]version{}
	l.eachFile(func(_ string, info fs.FileInfo) { l.untouched[idOf(info)] = versionOf(info) })
}

func (l *ledger) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.begin()
}

func (l *ledger) forgetAll() {
	for id := range l.files {
		l.forget(id)
	}
	l.files = map[fileID]*file{}
	l.bytes, l.sweepAt = 0, firstSweep
}

func (l *ledger) forget(id fileID) {
	l.bytes -= l.files[id].durable.bytes
	_ = l.files[id].Close() // it is open only for reading
	delete(l.files, id)
}

// forgetDeleted drops the files that no longer have a name.
func (l *ledger) forgetDeleted() {
	for id, f := range l.files {
		if info, err := f.Stat(); err == nil && info.Sys().(*syscall.Stat_t).Nlink == 0 {
			l.forget(id)
		}
	}
	l.sweepAt = min(max(2*len(l.files), firstSweep), MaxFiles)
}

// update makes a change to the ledger. After an error, the ledger holds nothing until the next
// power cut.
func (l *ledger) update(change func() error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return
	}
	if l.err = change(); l.err != nil {
		l.forgetAll()
	}
}

// contains reports whether a path leads into the directory.
func (l *ledger) contains(path string) bool {
	resolved, err := filepath.EvalSymlinks(path)
	return err == nil && strings.HasPrefix(resolved+"/", l.dir+"/")
}

// add enters a file that the node opens, with no durable data. It returns nil if the ledger has the
// file already, or cannot follow it.
func (l *ledger) add(o opening) (*file, error) {
	path := o.path
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return nil, nil
	}
	if known := l.files[idOf(info)]; known != nil {
		known.doubt = cmp.Or(known.doubt, o.doubt())
		known.isBuffered = known.isBuffered || o.isBuffered()
		return nil, nil
	}
	if !l.contains(path) {
		return nil, nil
	}
	if len(l.files) >= l.sweepAt {
		l.forgetDeleted()
	}
	if len(l.files) >= MaxFiles {
		return nil, errTooLarge
	}
	handle, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if opened, err := handle.Stat(); err != nil || !os.SameFile(opened, info) {
		return nil, handle.Close() // another thread has replaced it
	}
	// Reading ahead would fill the holes of a preallocated file with zeros to copy.
	_ = unix.Fadvise(int(handle.Fd()), 0, 0, unix.FADV_RANDOM)
	f := &file{File: handle, doubt: o.doubt(), isBuffered: o.isBuffered()}
	l.files[idOf(info)] = f
	return f, nil
}

// copy takes the present contents of a file as durable.
func (l *ledger) copy(f *file) error {
	if !f.needsImage() {
		return nil
	}
	f.copies++
	f.durableCopy = f.copies
	try := func() error {
		l.bytes -= f.durable.bytes
		err := f.durable.update(f.File, MaxBytes-l.bytes)
		l.bytes += f.durable.bytes
		return err
	}
	if err := try(); !errors.Is(err, errTooLarge) {
		return err
	}
	l.forgetDeleted()
	if err := try(); !errors.Is(err, fs.ErrClosed) { // it was among the deleted files
		return err
	}
	return nil
}

// sync notes that the node syncs a file. slow is nil for a sync without a delay.
func (l *ledger) sync(id fileID, slow slowSync) {
	l.update(func() error {
		if f := l.files[id]; f != nil { // the real disk can write while the bench copies
			_ = unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE)
		}
		return l.copyForSync(id, slow)
	})
}

// copyForSync makes a file durable, now or at the end of a slow sync. Without room for another
// image, it does so now: a real disk may finish a write before the sync returns.
func (l *ledger) copyForSync(id fileID, slow slowSync) error {
	if l.files[id] == nil || (slow != nil && l.copyEarly(id, slow)) {
		return nil
	}
	return l.copy(l.files[id])
}

// syncInodes notes that the node syncs the files with some inodes. A layered file system may show
// other numbers for a mapping than for its file, so all files count as synced if none has one.
func (l *ledger) syncInodes(inodes []uint64, slow slowSync) {
	l.update(func() error {
		isAny := false
		for id := range l.files {
			isAny = isAny || slices.Contains(inodes, id.inode)
		}
		for id := range l.files {
			if isAny && !slices.Contains(inodes, id.inode) {
				continue
			}
			if err := l.copyForSync(id, slow); err != nil {
				return err
			}
		}
		return nil
	})
}

// doubt notes that data of a file may become durable without a sync.
func (l *ledger) doubt(id fileID, why string) {
	l.update(func() error {
		if f := l.files[id]; f != nil {
			f.doubt = why
		}
		return nil
	})
}

// doubtEveryFile notes that the node may sync any file without a report.
func (l *ledger) doubtEveryFile(why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.doubtAboutAll = cmp.Or(l.doubtAboutAll, why)
}
