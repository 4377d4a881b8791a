// Package simfs is an in-memory directory for testing package wal. It can fail at any call, and
// enumerates the states that a power failure may leave.
//
// Each call that modifies the directory is a step. A test can make a step fail with any error, or
// cut the power during it. In that case the step may or may not have taken effect, and later steps
// fail. [FS.Left] then returns the possible directory images. Of the unsynced data, an image holds
// nothing, everything, a torn part, or later writes without earlier ones.
//
// A failed sync behaves as on Linux: the data can still be read, but no later sync makes it durable
// unless it is written again. The same holds for names and SyncDir.
//
// simfs.go implements the directory and its files, images.go enumerates the images, and same.go
// compares recovered logs.
package simfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"

	"maelraft/raft/wal"
)

// ErrCrash is returned by every step once the power has been cut.
var ErrCrash = errors.New("simfs: the power is off")

// Op is the kind of a step.
type Op string

// The kinds of steps.
const (
	Create   Op = "create"
	Write    Op = "write"
	Truncate Op = "truncate"
	Sync     Op = "sync"
	Rename   Op = "rename"
	Remove   Op = "remove"
	SyncDir  Op = "sync of the directory"
)

// FS is a wal.FS. It is not safe for concurrent use.
type FS struct {
	// Steps counts the steps so far, including the current one.
	Steps int
	// Fault, if set, is called at each step. If it returns ErrCrash, the power is cut. Any other
	// error fails only this step, and a write then stores its first written bytes.
	Fault func(op Op) (written int, err error)

	now, durable map[string]*file
	pending      []func(map[string]*file) // name changes since the last SyncDir
	down, locked bool
}

var _ wal.FS = (*FS)(nil)

// New returns a directory that contains the given files, all durable.
func New(files map[string][]byte) *FS {
	d := &FS{now: map[string]*file{}}
	for name, text := range files {
		d.now[name] = &file{now: slices.Clone(text), durable: slices.Clone(text)}
	}
	d.durable = maps.Clone(d.now)
	return d
}

// CrashAt cuts the power at the given step. The first step is 1.
func (d *FS) CrashAt(step int) {
	d.Fault = func(Op) (int, error) {
		if d.Steps == step {
			return 0, ErrCrash
		}
		return 0, nil
	}
}

// Reopen simulates a process restart without a power failure: unsynced data is still readable, and
// the lock is released.
func (d *FS) Reopen() { d.Fault, d.down, d.locked = nil, false, false }

// Down reports whether the power has been cut.
func (d *FS) Down() bool { return d.down }

// Flip inverts one bit of a file, to simulate silent disk corruption.
func (d *FS) Flip(name string, bit int) {
	f := d.now[name]
	for _, text := range []*[]byte{&f.now, &f.durable} {
		*text = slices.Clone(*text)
		if bit/8 < len(*text) {
			(*text)[bit/8] ^= 1 << (bit % 8)
		}
	}
}

// Size returns the number of bytes written to a file, or 0 if it does not exist.
func (d *FS) Size(name string) int {
	if f := d.now[name]; f != nil {
		return len(f.now)
	}
	return 0
}

// step counts a step and returns its injected fault, if any.
func (d *FS) step(op Op) (written int, err error) {
	d.Steps++
	if d.Fault == nil {
		return 0, nil
	}
	written, err = d.Fault(op)
	d.down = errors.Is(err, ErrCrash)
	return written, err
}

// changeNames applies a name change, which becomes durable at the next SyncDir.
func (d *FS) changeNames(op Op, change func(map[string]*file)) error {
	if d.down {
		return ErrCrash
	}
	_, err := d.step(op)
	if err == nil || d.down {
		change(d.now)
		d.pending = append(d.pending, change)
	}
	return err
}

type unlock struct{ d *FS }

func (u unlock) Close() error { u.d.locked = false; return nil }

// Lock implements wal.FS.
func (d *FS) Lock() (io.Closer, error) {
	if d.locked {
		return nil, wal.ErrLocked
	}
	d.locked = true
	return unlock{d}, nil
}

// Locked implements wal.FS.
func (d *FS) Locked() (bool, error) { return d.locked, nil }

// Path implements wal.FS.
func (d *FS) Path(name string) string { return "dir/" + name }

// List implements wal.FS.
func (d *FS) List() ([]string, error) { return slices.Sorted(maps.Keys(d.now)), nil }

// Open implements wal.FS.
func (d *FS) Open(name string) (wal.File, error) {
	if f := d.now[name]; f != nil {
		return &handle{d, f}, nil
	}
	return nil, fmt.Errorf("%s: %w", name, fs.ErrNotExist)
}

// View implements wal.FS.
func (d *FS) View(name string) (wal.View, error) { return d.Open(name) }

// Create implements wal.FS.
func (d *FS) Create(name string) (wal.File, error) {
	f := &file{}
	return &handle{d, f}, d.changeNames(Create, func(m map[string]*file) { m[name] = f })
}

// Rename implements wal.FS.
func (d *FS) Rename(from, to string) error {
	f := d.now[from]
	return d.changeNames(Rename, func(m map[string]*file) { delete(m, from); m[to] = f })
}

// Remove implements wal.FS.
func (d *FS) Remove(name string) error {
	if d.now[name] == nil {
		return fmt.Errorf("%s: %w", name, fs.ErrNotExist)
	}
	return d.changeNames(Remove, func(m map[string]*file) { delete(m, name) })
}

// SyncDir implements wal.FS.
func (d *FS) SyncDir() error {
	if d.down {
		return ErrCrash
	}
	if _, err := d.step(SyncDir); err != nil {
		if !d.down {
			d.pending = nil
		}
		return err
	}
	for _, change := range d.pending {
		change(d.durable)
	}
	d.pending = nil
	return nil
}

// handle is an open file.
type handle struct {
	d *FS
	*file
}

func (h *handle) edit(e edit) {
	h.now = e.apply(h.now)
	h.pending = append(h.pending, e)
}

// preallocated is the number of zero bytes that follow the data after a write.
const preallocated = 100

// Write implements wal.File.
func (h *handle) Write(b []byte) (int, error) {
	n, err := h.writeAt(b, len(h.now))
	if n > 0 {
		h.preallocated = preallocated
	}
	return n, err
}

// WriteAt implements io.WriterAt, for bytes that the file already has.
func (h *handle) WriteAt(b []byte, at int64) (int, error) { return h.writeAt(b, int(at)) }

func (h *handle) writeAt(b []byte, at int) (int, error) {
	if h.d.down {
		return 0, ErrCrash
	}
	n, err := h.d.step(Write)
	n = min(n, len(b))
	if err == nil || h.d.down {
		n = len(b)
	}
	if n > 0 {
		h.edit(edit{at, slices.Clone(b[:n])})
	}
	return n, err
}

// ReadAt implements wal.File.
func (h *handle) ReadAt(b []byte, at int64) (int, error) {
	length := int64(len(h.now) + h.preallocated)
	if at > length {
		return 0, io.EOF
	}
	n := copy(b, h.now[min(at, int64(len(h.now))):])
	zeros := b[n:min(int64(len(b)), length-at)]
	clear(zeros)
	if n += len(zeros); n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

// Truncate implements wal.File.
func (h *handle) Truncate(size int64) error {
	if h.d.down {
		return ErrCrash
	}
	_, err := h.d.step(Truncate)
	if err == nil || h.d.down {
		h.edit(edit{at: int(size)})
		h.preallocated = 0
	}
	return err
}

// Sync implements wal.File.
func (h *handle) Sync() error {
	if h.d.down {
		return ErrCrash
	}
	if _, err := h.d.step(Sync); err != nil {
		if !h.d.down {
			h.dropWrites()
		}
		return err
	}
	h.persist()
	return nil
}

// Size implements wal.File.
func (h *handle) Size() (int64, error) { return int64(len(h.now) + h.preallocated), nil }

// Close implements wal.File.
func (h *handle) Close() error { return nil }
