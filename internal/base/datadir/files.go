package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"maelraft/internal/base/durable"
)

// This file reads and writes the small files that a node keeps beside its log.

// State is what Read has found.
type State int

// The states of a file.
const (
	Missing   State = iota
	Unchecked       // written by an earlier release, without a checksum
	Checked
)

// DamageError says that a file on which a node relies is damaged or missing.
type DamageError struct {
	Path string
	Err  error // nil if the file is missing
}

// Error implements error.
func (e *DamageError) Error() string {
	if e.Err == nil {
		return e.Path + " is missing"
	}
	return fmt.Sprintf("%s is damaged: %v", e.Path, e.Err)
}

// Read reads a file of a directory into a value. If its contents are wrong, the error is a
// *DamageError.
func Read(dir, name string, value any) (State, error) {
	path := filepath.Join(dir, name)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Missing, nil
	}
	if err != nil {
		return Missing, err
	}
	state, err := Decode(text, value)
	if err != nil {
		return state, &DamageError{path, err}
	}
	return state, nil
}

// Write replaces a file of a directory with a value. It stores nothing if dir is empty.
func Write(dir, name string, value any) error {
	if dir == "" {
		return nil
	}
	return ReplaceFile(dir, name, Encode(value))
}

// Exists reports whether a directory has a file.
func Exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return !errors.Is(err, fs.ErrNotExist)
}

// Remove removes a file durably, if it exists.
func Remove(dir, name string) error {
	if dir == "" {
		return nil
	}
	switch err := os.Remove(filepath.Join(dir, name)); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return durable.Sync(dir)
}

// ReplaceFile writes a file atomically and durably.
func ReplaceFile(dir, name string, text []byte) error {
	path := filepath.Join(dir, name)
	if err := errors.Join(durable.MakeDir(dir), writeDurably(path+".new", text)); err != nil {
		return err
	}
	return errors.Join(os.Rename(path+".new", path), durable.Sync(dir))
}

// writeDurably writes and syncs a file. Its name is durable once its directory has been synced.
func writeDurably(path string, text []byte) error {
	if err := os.WriteFile(path, text, 0o600); err != nil {
		return err
	}
	return durable.Sync(path)
}
