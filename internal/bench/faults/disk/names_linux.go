package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// This file takes back renames. A journaling file system stores the changes of names in their
// order, and a sync of any file may store all earlier ones. So the ledger lists the directory
// before the first rename after a sync, and drops that listing at the next sync.
//
// A deletion alone is never taken back. SQLite's default commit ends with one, and a sync of the
// directory follows only with synchronous=EXTRA.

// listing has the entries of a directory tree, by their paths.
type listing map[string]entry

// entry keeps a file in existence without giving it another link, which the node could notice.
type entry struct {
	handle *os.File
	info   fs.FileInfo
	known  *file // nil if the ledger lacks it
}

// rename notes that a thread is about to give a file another path.
func (l *ledger) rename(t thread, path string) {
	l.update(t, func() error {
		l.noteOutside(opening{path, unix.O_CREAT})
		if l.names != nil {
			return nil
		}
		l.names = listing{}
		err := filepath.WalkDir(l.dir, l.list)
		if err != nil || !l.names.isCurrent(l.dir) { // as when another thread changes the directory
			l.dropNames()
		}
		l.hasRenamed = true
		return nil
	})
}

// list adds an entry to the listing.
func (l *ledger) list(path string, _ fs.DirEntry, err error) error {
	if err != nil {
		return err
	}
	if len(l.names) > MaxFiles {
		return errTooLarge
	}
	handle, err := os.OpenFile(path, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	info, err := handle.Stat()
	if err != nil {
		return errors.Join(err, handle.Close())
	}
	l.names[path] = entry{handle, info, l.files[idOf(info)]}
	return nil
}

// dropNames takes the present names as durable.
func (l *ledger) dropNames() {
	for _, e := range l.names {
		_ = e.handle.Close() // nothing was written through it
	}
	l.names = nil
	l.hasRenamed = false
}

// hasUnsyncedNames reports whether a rename may have changed the directory since the last sync.
func (l *ledger) hasUnsyncedNames() bool {
	return l.hasRenamed && !l.names.isCurrent(l.dir)
}

// isCurrent reports whether a directory has exactly the listed entries.
func (names listing) isCurrent(dir string) bool {
	present := paths(dir)
	return len(present) == len(names)-1 && !slices.ContainsFunc(present, names.lacks)
}

// lacks reports whether there is a file at a path that the listing does not have there.
func (names listing) lacks(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && !os.SameFile(names[path].info, info)
}

// renamed returns the new names of the listed files, relative to the directory.
func (names listing) renamed(dir string) (all []string) {
	if names.lacks(dir) { // there is no listing, or the node has replaced the directory itself
		return nil
	}
	listed := map[fileID]bool{}
	for _, e := range names {
		listed[idOf(e.info)] = true
	}
	for _, path := range paths(dir) {
		info, err := os.Lstat(path)
		if err == nil && listed[idOf(info)] && names.lacks(path) {
			all = append(all, path[len(dir)+1:])
		}
	}
	return all
}

// restore gives a directory the listed entries again.
func (names listing) restore(dir string) error {
	for _, path := range paths(dir) {
		if !names.lacks(path) {
			continue
		}
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	for _, path := range slices.Sorted(maps.Keys(names)) {
		if _, err := os.Lstat(path); err == nil {
			continue
		}
		if err := names[path].recreate(path); err != nil {
			return err
		}
	}
	return nil
}

// recreate gives an entry its name back.
func (e entry) recreate(path string) error {
	mode := e.info.Mode()
	switch {
	case mode.IsDir():
		return errors.Join(os.Mkdir(path, 0o700), os.Chmod(path, mode|ownerWrites))
	case mode&fs.ModeSymlink != 0:
		target := make([]byte, unix.PathMax)
		n, err := unix.Readlinkat(int(e.handle.Fd()), "", target)
		if err != nil {
			return err
		}
		return os.Symlink(string(target[:n]), path)
	case !mode.IsRegular():
		return nil // a socket or a pipe has no data
	}
	err := unix.Linkat(unix.AT_FDCWD, pathOf(e.handle), unix.AT_FDCWD, path, unix.AT_SYMLINK_FOLLOW)
	if err == nil {
		return nil
	}
	return e.copyTo(path) // Linux cannot link a file that has no name left
}

// copyTo creates a file with the durable contents of an entry.
func (e entry) copyTo(path string) error {
	contents, err := e.contents()
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(contents.writeTo(f, contents.whole()), f.Chmod(e.info.Mode()), f.Close())
}

func (e entry) contents() (image, error) {
	if e.known != nil && e.known.doubt == "" {
		return e.known.durable, nil
	}
	f, err := os.Open(pathOf(e.handle))
	if err != nil {
		return image{}, err
	}
	defer f.Close()
	return image{}.updated(f, MaxBytes)
}

// pathOf returns a path that leads to an open file, even if that has no name.
func pathOf(f *os.File) string { return fmt.Sprint("/proc/self/fd/", f.Fd()) }
