package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"maelraft/internal/bench/faults/faultplan"
)

// This file cuts the power: it takes from the files of a ledger what does not survive.

// version changes when a file is written.
type version struct{ size, modified int64 }

func versionOf(info fs.FileInfo) version { return version{info.Size(), info.ModTime().UnixNano()} }

// isUntouched reports whether a file is as it was when the ledger began.
func (l *ledger) isUntouched(info fs.FileInfo) bool {
	return l.untouched[idOf(info)] == versionOf(info)
}

// paths lists all that is below a directory. It follows no symbolic link, and skips what it may not
// list.
func paths(dir string) (all []string) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if path != dir {
			all = append(all, path)
		}
		return nil
	})
	return all
}

// eachFile visits each regular file in the directory once, by its first name.
func (l *ledger) eachFile(visit func(name string, info fs.FileInfo)) {
	seen := map[fileID]bool{}
	for _, path := range paths(l.dir) {
		info, err := os.Lstat(path)
		if err == nil && info.Mode().IsRegular() && !seen[idOf(info)] {
			seen[idOf(info)] = true
			visit(path[len(l.dir)+1:], info)
		}
	}
}

// reset is a file with unsynced changes, and the state in which a power cut leaves it.
type reset struct {
	*file
	Loss
	state
	change change
	mode   fs.FileMode
}

func (l *ledger) cut(keeps faultplan.Survivors, draws *rand.Rand) (Outcome, error) {
	l.update(0, func() error { return nil }) // to find the last new files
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
	outcome.FoundUnsynced = len(resets) > 0 || l.hasUnsyncedNames()
	l.eachFile(func(string, fs.FileInfo) { outcome.HadFiles = true })
	resets, outcome.Spared = spare(resets, keeps, draws)
	for _, r := range resets {
		if err := r.restore(); err != nil {
			return outcome, fmt.Errorf("cannot set %s back: %w", r.Loss.File, err)
		}
		outcome.Lost = append(outcome.Lost, r.Loss)
	}
	// A write that the bench cannot see may have made the names durable.
	knowsNames := len(outcome.Kept) == 0 && l.doubtAboutAll == ""
	if keeps == faultplan.KeepNothing && knowsNames {
		outcome.Renames = l.names.renamed(l.dir)
	}
	if len(outcome.Renames) == 0 {
		return outcome, nil
	}
	return outcome, l.names.restore(l.dir)
}

// spare returns what remains to be reset if some changes survive, and the files that keep all.
func spare(
	all []reset, keeps faultplan.Survivors, draws *rand.Rand,
) (rest []reset, spared []string) {
	switch keeps {
	case faultplan.KeepEverything:
	case faultplan.KeepTorn:
		rest = tearOne(slices.Clone(all), draws)
	default:
		return all, nil
	}
	for _, r := range all {
		if len(rest) == 0 || rest[0].file != r.file {
			spared = append(spared, r.Loss.File)
		}
	}
	return rest, spared
}

// survey finds the files with unsynced changes, and those that are in doubt. It changes none.
func (l *ledger) survey() (resets []reset, found Outcome, err error) {
	remaining := int64(MaxBytes)
	l.eachFile(func(name string, info fs.FileInfo) {
		f := l.files[idOf(info)]
		if err != nil || (f == nil && (l.isUntouched(info) || info.Size() == 0)) {
			return
		}
		mayHoldState := l.mayHoldState(name, info)
		if why := cmp.Or(l.doubtAboutAll, doubtAbout(f)); why != "" {
			found.Kept = append(found.Kept, Doubt{name, why, mayHoldState})
			return
		}
		found.Checked = found.Checked || mayHoldState
		var present image
		if present, err = f.durable.updated(f.File, remaining); err != nil {
			return
		}
		remaining -= present.bytes
		lost := difference(&present, &f.durable, 0).count
		if lost > 0 || present.size != f.durable.size {
			resets = append(resets, reset{
				file: f, Loss: Loss{File: name, Bytes: lost}, state: f.durable.whole(),
				change: f.changeTo(&present), mode: info.Mode(),
			})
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

const ownerWrites = 0o200

// restore writes into the file itself, so that it keeps its links.
func (r reset) restore() (err error) {
	if r.mode&ownerWrites == 0 {
		if err := r.Chmod(r.mode | ownerWrites); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, r.Chmod(r.mode)) }()
	}
	writable, err := os.OpenFile(pathOf(r.file.File), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(r.durable.writeTo(writable, r.state), writable.Close())
}
