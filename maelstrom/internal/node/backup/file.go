package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"maelraft/internal/base/durable"
	"maelraft/internal/base/flock"
)

// partialSuffix marks a backup that is still being written. The name is always the same, so the
// next attempt reuses what a killed process has left.
const partialSuffix = ".partial"

// ErrNotDurable says that a backup has replaced its file, and the directory could not be synced.
var ErrNotDurable = errors.New("the backup is complete, but a power cut may lose it")

var errInUse = errors.New("another process is writing a backup to this file")

// file is the part of an *os.File that Save uses. Tests make it fail.
type file interface {
	io.ReadWriteSeeker
	Sync() error
}

// Save stores the backup that a function writes in a file, which only its owner can read. It
// replaces an existing file only once the new one is durable and verified. After an error it leaves
// no new file, unless the error is ErrNotDurable.
func Save(path string, write func(io.Writer) error) (Summary, error) {
	return save(path, write, func(f *os.File) file { return f }, durable.Sync)
}

func save(
	path string, write func(io.Writer) error, wrap func(*os.File) file, syncDir func(string) error,
) (Summary, error) {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return Summary{}, fmt.Errorf("%s is not a regular file: name a file, or - for stdout", path)
	}
	partial, err := openPartial(path + partialSuffix)
	if err != nil {
		return Summary{}, err
	}
	defer partial.Close() // last, because it holds the lock
	summary, err := fill(wrap(partial), write)
	if err == nil {
		err = os.Rename(partial.Name(), path)
	}
	if err != nil {
		return Summary{}, errors.Join(err, os.Remove(partial.Name()))
	}
	if err := syncDir(filepath.Dir(path)); err != nil && !cannotBeSynced(err) {
		return summary, fmt.Errorf("%w: %w", ErrNotDurable, err)
	}
	return summary, nil
}

// openPartial returns an empty, locked file.
func openPartial(path string) (*os.File, error) {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is in the way, and is not a regular file", path)
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err = claim(f); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}
	return f, nil
}

// claim locks and empties a file. The last holder of the lock may have renamed it meanwhile.
func claim(f *os.File) error {
	// Without locks, two backups to one file damage each other, and their verification fails.
	if errors.Is(flock.Lock(f, flock.Exclusive), flock.ErrHeld) {
		return errInUse
	}
	opened, err := f.Stat()
	if err != nil {
		return err
	}
	named, err := os.Lstat(f.Name())
	isReplaced := err == nil && !os.SameFile(opened, named)
	if errors.Is(err, fs.ErrNotExist) || isReplaced {
		return errInUse
	}
	if err != nil {
		return err
	}
	return f.Truncate(0)
}

// fill writes and syncs a backup, and verifies what the file then holds.
func fill(f file, write func(io.Writer) error) (Summary, error) {
	if err := write(f); err != nil {
		return Summary{}, err
	}
	if err := f.Sync(); err != nil {
		return Summary{}, err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return Summary{}, err
	}
	return Verify(f)
}

// cannotBeSynced reports whether the sync of a directory is impossible, which is no failure: a
// directory for backups need not be readable, and some network file systems cannot sync one.
func cannotBeSynced(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EINVAL) ||
		errors.Is(err, syscall.ENOTSUP)
}
