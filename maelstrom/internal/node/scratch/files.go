package scratch

import (
	"errors"
	"io"
	"io/fs"
	"os"

	"maelraft/raft/wal"
)

// directory is a wal.FS that is already locked, and never syncs.
type directory struct {
	wal.FS
	held *os.File // has the lock
}

func (*directory) Lock() (io.Closer, error) { return io.NopCloser(nil), nil }
func (*directory) SyncDir() error           { return nil }

func (d *directory) Open(name string) (wal.File, error) { return d.open(name, 0) }

func (d *directory) Create(name string) (wal.File, error) {
	return d.open(name, os.O_CREATE|os.O_TRUNC)
}

func (d *directory) open(name string, flags int) (wal.File, error) {
	f, err := os.OpenFile(d.Path(name), os.O_RDWR|os.O_APPEND|flags, 0o600)
	if err != nil {
		return nil, err
	}
	return file{f}, nil
}

// empty removes all files, in the order of their names. So a kill cannot leave an older generation
// of the log without the newer one.
func (d *directory) empty() error {
	names, err := d.List()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := d.Remove(name); err != nil {
			return err
		}
	}
	return nil
}

// file is a wal.File that takes one system call for a batch. It preallocates nothing, and it has no
// WriteAt, so that the log updates no seal. Both serve only a file that is synced.
type file struct{ f *os.File }

func (f file) ReadAt(b []byte, offset int64) (int, error) { return f.f.ReadAt(b, offset) }
func (f file) Size() (int64, error)                       { return f.f.Seek(0, io.SeekEnd) }
func (f file) Truncate(size int64) error                  { return f.f.Truncate(size) }
func (f file) Sync() error                                { return nil }
func (f file) Close() error                               { return f.f.Close() }

func (f file) Write(b []byte) (int, error) {
	done := writeDirectly(f.f, b)
	if done == len(b) {
		return done, nil
	}
	rest, err := f.f.Write(b[done:])
	return done + rest, err
}
