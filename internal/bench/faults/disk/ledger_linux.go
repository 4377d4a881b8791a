package disk

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
)

// ledger knows what is durable in each file that the node has opened for writing in its directory.
// It follows files, whatever their names. A kill changes nothing: what one process has not synced,
// a power cut can still take from the next.
type ledger struct {
	dir string

	mu    sync.Mutex
	files map[fileID]*file
	// untouched has the files that the directory had when the ledger began.
	untouched     map[fileID]version
	bytes         int64  // in all durable images
	sweepAt       int    // the number of files at which to look for deleted ones
	doubtAboutAll string // why the ledger may lack a sync of any file, or ""
	err           error  // why it has given up, or nil

	// creations has each thread's last opening of a new file, until the ledger has found that file.
	creations map[thread]opening
	// hasRenamed reports a rename that no sync has followed. names lists the directory before it,
	// or is nil.
	hasRenamed bool
	names      listing

	serving []period
	outside map[string]bool // the paths outside the directory that the node has written or created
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
	id      fileID
	durable image
	doubt   string // why more than that may be durable, or ""
	// copies counts the images that were taken of it, and durableCopy is the number of durable.
	copies, durableCopy int
	lastCopy            image
	// truncations has the least size that the node has set after each number of copies, from
	// durableCopy on.
	truncations map[int]int64
	reserved    int64 // the last size that the node has set, or has preallocated
}

// isSyncing reports whether the last sync of the file has not ended.
func (f *file) isSyncing() bool { return f.copies > f.durableCopy }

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
	l.serving, l.outside = nil, map[string]bool{}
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
	l.dropNames()
	l.files = map[fileID]*file{}
	l.creations = map[thread]opening{}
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

// update makes a change to the ledger for a call of a thread. After an error, the ledger holds
// nothing until the next power cut.
func (l *ledger) update(t thread, change func() error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return
	}
	l.err = l.findCreated(t)
	if l.err == nil {
		l.err = change()
	}
	if l.err != nil {
		l.forgetAll()
	}
}

// contains reports whether a path leads into the directory.
func (l *ledger) contains(path string) bool {
	resolved, err := filepath.EvalSymlinks(path)
	return err == nil && strings.HasPrefix(resolved+"/", l.dir+"/")
}

// change changes the entry of a file for a call of a thread, if the ledger has that file.
func (l *ledger) change(t thread, id fileID, change func(*file)) {
	l.update(t, func() error {
		if f := l.files[id]; f != nil {
			change(f)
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
