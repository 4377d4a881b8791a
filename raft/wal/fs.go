package wal

import "io"

// FS is a directory. File names have no path. Tests substitute an implementation that loses
// unsynced data.
type FS interface {
	// Lock gives the caller exclusive use of the directory until the result is closed. It fails
	// with ErrLocked if the directory is in use.
	Lock() (io.Closer, error)
	// List returns the names of all files.
	List() ([]string, error)
	// Locked reports whether the lock is held. It changes nothing.
	Locked() (bool, error)
	// View opens an existing file read-only. The error is fs.ErrNotExist if there is none.
	View(name string) (View, error)
	// Open opens an existing file for reading and appending.
	Open(name string) (File, error)
	// Create creates an empty file, replacing any file of that name.
	Create(name string) (File, error)
	// Rename renames a file, replacing any file with the new name.
	Rename(from, to string) error
	// Remove removes a file.
	Remove(name string) error
	// SyncDir makes the effects of Create, Rename and Remove durable.
	SyncDir() error
	// Path returns the full path of a file, for messages and for [Storage.SpillDir].
	Path(name string) string
}

// View is a file that is open for reading.
type View interface {
	io.ReaderAt
	io.Closer
	// Size returns the length in bytes.
	Size() (int64, error)
}

// maxPadding is how many preallocated zeros may follow the data of a file.
const maxPadding = 1 << 20

// File is an open file. Write appends to the written data, or at the length set by Truncate, and
// may leave up to 1 MiB of zeros after it. Write and FS.Create return raft.ErrFull if there is no
// space; a failed Write may have written some of the bytes.
//
// A File should also be an io.WriterAt. Otherwise the seals are never updated, so that a zeroed or
// missing end of any length passes for a torn write, and Open copies the whole log.
type File interface {
	View
	io.Writer
	// Truncate cuts the file to a length.
	Truncate(size int64) error
	// Sync makes the contents durable, but not the name.
	Sync() error
}
