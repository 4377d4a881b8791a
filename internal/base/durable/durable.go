// Package durable makes files and directories survive a power cut.
package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Sync syncs a file or a directory. The name of a file is durable only once its directory has been
// synced.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// MakeDir creates a directory and its parents, which only their owner can use. It syncs the parent
// of each.
func MakeDir(path string) error { return makeDir(path, Sync) }

func makeDir(path string, sync func(path string) error) error {
	parent := filepath.Dir(path)
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		// An earlier process may have died between Mkdir and the sync. The parent of a directory
		// that the operator made need not be readable, so an error means nothing here.
		_ = sync(parent)
		return nil
	}
	if parent != path {
		if err := makeDir(parent, sync); err != nil {
			return err
		}
	}
	if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return sync(parent)
}
