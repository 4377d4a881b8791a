package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// This file cuts the power: it sets the files of a ledger back to their durable contents.

// version changes when a file is written.
type version struct{ size, modified int64 }

func versionOf(info fs.FileInfo) version { return version{info.Size(), info.ModTime().UnixNano()} }

// eachFile visits each regular file in the directory once, by its first name. It follows no
// symbolic link, and skips what it may not list.
func (l *ledger) eachFile(visit func(name string, info fs.FileInfo)) {
	seen := map[fileID]bool{}
	_ = filepath.WalkDir(l.dir, func(path string, _ fs.DirEntry, _ error) error {
		if path == l.dir { // the node may have put a file in its place
			return nil
		}
		info, err := os.Lstat(path)
		if err == nil && info.Mode().IsRegular() && !seen[idOf(info)] {
			seen[idOf(info)] = true
			visit(path[len(l.dir)+1:], info)
		}
		return nil
	})
}

// reset is a file that a power cut changes.
type reset struct {
	*file
	Loss
	mode fs.FileMode
}

func (l *ledger) cut() (outcome Outcome, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.begin()
	if l.err != nil {
		return Outcome{}, l.err
	}
	resets, outcome, err := l.survey()
	if err != nil {
		return Outcome{}, err
	}
	outcome.Outside = l.findOutside()
	l.eachFile(func(string, fs.FileInfo) { outcome.HadFiles = true })
	for _, r := range resets {
		if err := r.restore(); err != nil {
			return outcome, fmt.Errorf("cannot set %s back: %w", r.Loss.File, err)
		}
		outcome.Lost = append(outcome.Lost, r.Loss)
	}
	return outcome, nil
}

// survey finds the files to set back, and those that are in doubt. It changes none.
func (l *ledger) survey() (resets []reset, found Outcome, err error) {
	remaining := int64(MaxBytes)
	var present image
	l.eachFile(func(name string, info fs.FileInfo) {
		f := l.files[idOf(info)]
		isUnchanged := l.untouched[idOf(info)] == versionOf(info)
		if err != nil || (f == nil && (isUnchanged || info.Size() == 0)) {
			return
		}
		why := cmp.Or(l.doubtAboutAll, doubtAbout(f))
		isKnown := why == "" || l.isDurable(f)
		found.Checked = found.Checked || (isKnown && l.mayHoldState(name, info))
		if why != "" {
			hasNewData := !isUnchanged && info.Size() > 0 && !bookkeeping.MatchString(name)
			found.Kept = append(found.Kept, Doubt{name, why, hasNewData && !isKnown})
			return
		}
		if err = present.update(f.File, remaining); err != nil {
			return
		}
		remaining -= present.bytes
		resized := max(present.size-f.durable.size, f.durable.size-present.size)
		if lost := cmp.Or(difference(&present, &f.durable), resized); lost > 0 {
			resets = append(resets, reset{f, Loss{File: name, Bytes: lost}, info.Mode()})
		}
	})
	return resets, found, err
}

// doubtAbout returns why the bench does not know what is durable in a file, or "". f is nil for a
// file that the ledger lacks.
func doubtAbout(f *file) string {
	switch {
	case f == nil:
		return "the bench has not seen the node open it there"
	case f.doubt == "" && f.hasWriter():
		return "a process that the node has not started writes it"
	}
	return f.doubt
}

// hasWriter reports whether any process has the file open for writing. Only then does the kernel
// refuse a lease for reading in this way.
func (f *file) hasWriter() bool {
	_, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
	if err == nil {
		_, _ = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_UNLCK)
	}
	return errors.Is(err, unix.EAGAIN)
}

// restore writes the durable contents into the file itself, so that it keeps its links.
func (r reset) restore() (err error) {
	const ownerWrites = 0o200
	if r.mode&ownerWrites == 0 {
		if err := r.Chmod(r.mode | ownerWrites); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, r.Chmod(r.mode)) }()
	}
	writable, err := os.OpenFile(fmt.Sprint("/proc/self/fd/", r.Fd()), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(r.durable.writeTo(writable), writable.Close())
}
