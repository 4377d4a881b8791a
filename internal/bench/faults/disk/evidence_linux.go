package disk

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// This file finds out how much a power cut has checked. It has no say in what the cut does.

// startGrace is for how long after its first output a process may still be writing the files of its
// start, such as one with its process ID.
const startGrace = 100 * time.Millisecond

// period is a time in which a node was serving. Only the current one has no end.
type period struct{ from, to time.Time }

// noteOutput begins a period.
func (l *ledger) noteOutput(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.serving = append(l.serving, period{from: now.Add(startGrace)})
}

// noteStart ends the period of the previous process.
func (l *ledger) noteStart(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.serving); n > 0 && l.serving[n-1].to.IsZero() {
		l.serving[n-1].to = now
	}
}

func (l *ledger) wasServing(at time.Time) bool {
	return slices.ContainsFunc(l.serving, func(p period) bool {
		return at.After(p.from) && (p.to.IsZero() || at.Before(p.to))
	})
}

// bookkeeping matches the paths of locks and process IDs, which a node may refresh at any time, and
// of the files that Python and Java write on their own.
var bookkeeping = regexp.MustCompile(
	`(?i)(^|[/._-])(lock|lck|pid)(file)?(\.\w+)?$|/__pycache__/|/hsperfdata_`)

// mayHoldState reports whether a file may have data that the node's replies depend on.
func (l *ledger) mayHoldState(path string, info fs.FileInfo) bool {
	return info.Size() > 0 && l.wasServing(info.ModTime()) && !bookkeeping.MatchString(path)
}

func (l *ledger) stateFile() (found string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.eachFile(func(name string, info fs.FileInfo) {
		if found == "" && l.mayHoldState(name, info) {
			found = name
		}
	})
	return found
}

// isDurable reports whether a file that a cut leaves alone has no unsynced data: each descriptor
// wrote through, or nothing has changed since the last sync. f is nil for a file that the ledger
// lacks.
func (l *ledger) isDurable(f *file) bool {
	if f == nil || l.doubtAboutAll != "" || f.hasWriter() {
		return false
	}
	if !f.isBuffered {
		return true
	}
	present, err := f.durable.updated(f.File, MaxBytes)
	if err != nil {
		return false
	}
	return present.size == f.durable.size && difference(&present, &f.durable, 0).count == 0
}

// noteOutside remembers a path that the node opens for writing, if that is outside the directory.
func (l *ledger) noteOutside(o opening) {
	if l.contains(o.path) || len(l.outside) >= MaxFiles {
		return
	}
	info, err := os.Stat(o.path)
	isFile := err == nil && info.Mode().IsRegular()
	isNew := err != nil && o.flags&unix.O_CREAT != 0 &&
		unix.Access(filepath.Dir(o.path), unix.W_OK) == nil
	if isFile || isNew {
		l.outside[o.path] = time.Now()
	}
}

// findOutside returns the first file outside the directory that may hold the node's state, or "".
func (l *ledger) findOutside() string {
	for _, path := range slices.Sorted(maps.Keys(l.outside)) {
		if l.mayHoldStateOutside(path) {
			return filepath.Clean(path)
		}
	}
	return ""
}

func (l *ledger) mayHoldStateOutside(path string) bool {
	info, err := os.Stat(path)
	if err != nil { // the node may have renamed it
		wasOutside := !l.contains(filepath.Dir(path))
		return wasOutside && l.wasServing(l.outside[path]) && !bookkeeping.MatchString(path)
	}
	return !l.contains(path) && !isOwnOutput(info) && l.mayHoldState(path, info)
}

// isOwnOutput reports whether the bench prints to a file. For the bench, that is where a node's
// /dev/stderr leads.
func isOwnOutput(info fs.FileInfo) bool {
	return slices.ContainsFunc([]*os.File{os.Stdout, os.Stderr}, func(f *os.File) bool {
		own, err := f.Stat()
		return err == nil && os.SameFile(own, info)
	})
}
